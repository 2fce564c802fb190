#include <gtest/gtest.h>

#include <set>
#include <variant>
#include <vector>

#include "tests/core/raft/votes.h"

// Leader election: dissertation 3.4 and 9.6.
namespace anchor::raft::election_test {
namespace {

constexpr Options kOptions{};
constexpr Duration kTimeout = kOptions.election_timeout;

RequestVote pre_vote_request(std::uint64_t term, LogPosition last) {
  return {.campaign_term = Term(term), .pre_vote = true, .last = last};
}
VoteReply pre_vote(std::uint64_t term) {
  return {.campaign_term = Term(term), .pre_vote = true, .granted = true};
}

// --- When a server campaigns -------------------------------------------------------------------

TEST(Election, ServersStartAsFollowers) {
  Server server(Start{});
  EXPECT_TRUE(server.follows());
  server.wait(kTimeout - 1ms);
  EXPECT_TRUE(server.follows());
  EXPECT_TRUE(server.take_sent().empty());
}

TEST(Election, FollowerWithoutLeaderRequestsPreVotes) {
  Server server(with_log({1, 1}));
  server.wait_for_deadline();
  EXPECT_TRUE(server.campaigns());
  for (const int other : {2, 3}) {
    EXPECT_EQ(server.take<RequestVote>(other), std::vector{pre_vote_request(2, position(2, 1))});
  }
}

TEST(Election, RequestingPreVotesKeepsTermAndWritesNothing) {
  Server server(with_log({1}));
  server.wait_for_deadline();
  EXPECT_EQ(server.term(), Term(1));
  EXPECT_TRUE(server.writes().empty());
}

TEST(Election, TimeoutsAreRandomBetweenOneAndTwoElectionTimeouts) {
  std::set<Instant> deadlines;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    const Server server(Start{.seed = seed});
    const Instant deadline = *server.raft().deadline();
    EXPECT_GE(deadline, Instant(kTimeout));
    EXPECT_LT(deadline, Instant(2 * kTimeout));
    deadlines.insert(deadline);
  }
  EXPECT_GT(deadlines.size(), 45U);
}

TEST(Election, CandidateDrawsNewTimeoutForEachAttempt) {
  Server server(Start{});
  std::set<Duration> timeouts;
  for (int attempt = 0; attempt < 5; ++attempt) {
    const Duration timeout = *server.raft().deadline() - server.now();
    EXPECT_GE(timeout, kTimeout);
    EXPECT_LT(timeout, 2 * kTimeout);
    timeouts.insert(timeout);
    server.wait_for_deadline();
  }
  EXPECT_EQ(timeouts.size(), 5U);
}

TEST(Election, HeartbeatRestartsElectionTimer) {
  Server server(Start{});
  for (std::uint64_t round = 1; round <= 20; ++round) {
    server.wait(kTimeout - 1ms);
    server.hear(2, Term(1), heartbeat(round));
  }
  EXPECT_TRUE(server.follows());
}

TEST(Election, GrantingVoteRestartsElectionTimer) {
  Server server(Start{.term = Term(1)});
  server.wait(kTimeout - 1ms);
  ASSERT_TRUE(grants(server, 1, {}));
  server.wait(kTimeout - 1ms);
  EXPECT_TRUE(server.follows());
}

TEST(Election, RefusingVoteDoesNotRestartElectionTimer) {
  Server server(with_log({1, 1}));
  const Instant deadline = *server.raft().deadline();
  server.wait(kTimeout - 1ms);
  server.hear(2, Term(1), vote_request(1, position(1, 1)));
  EXPECT_EQ(server.raft().deadline(), deadline);
}

TEST(Election, LearnerDoesNotCampaign) {
  Configuration configuration = configuration_of(3);
  configuration.voters = {id_of(2), id_of(3)};
  configuration.learners = {id_of(1)};
  Server learner(Start{.configuration = configuration});
  for (int i = 0; i < 3; ++i) learner.wait_for_deadline();
  EXPECT_TRUE(learner.follows());
  EXPECT_TRUE(learner.take<RequestVote>().empty());
}

TEST(Election, LearnersAreNotAskedForVotes) {
  Configuration configuration = configuration_of(3);
  configuration.voters = {id_of(1), id_of(2)};
  configuration.learners = {id_of(3)};
  Server server(Start{.configuration = configuration});
  server.wait_for_deadline();
  EXPECT_EQ(server.take<RequestVote>(2).size(), 1U);
  EXPECT_TRUE(server.take<RequestVote>(3).empty());
}

// --- Pre-votes (9.6) ---------------------------------------------------------------------------

TEST(PreVote, IsGrantedWithoutChangingState) {
  Server server(with_log({1}));
  server.hear(2, Term(1), pre_vote_request(2, position(1, 1)));
  EXPECT_EQ(server.take<VoteReply>(2), std::vector{pre_vote(2)});
  EXPECT_EQ(server.raft().state().hard_state, (HardState{Term(1), std::nullopt}));
  EXPECT_TRUE(server.writes().empty());
}

TEST(PreVote, IsGrantedToSeveralCandidates) {
  Server server(with_log({1}));
  server.hear(2, Term(1), pre_vote_request(2, position(1, 1)));
  server.hear(3, Term(1), pre_vote_request(2, position(1, 1)));
  EXPECT_TRUE(server.take<VoteReply>(2).front().granted);
  EXPECT_TRUE(server.take<VoteReply>(3).front().granted);
}

TEST(PreVote, IsRefusedIfCandidatesLogIsLessUpToDate) {
  Server server(with_log({1, 1}));
  server.hear(2, Term(1), pre_vote_request(2, position(1, 1)));
  EXPECT_FALSE(server.take<VoteReply>(2).front().granted);
}

TEST(PreVote, IsRefusedForTermNotAboveVotersTerm) {
  Server server(Start{.log_terms = {1}, .term = Term(5)});
  server.hear(2, Term(4), pre_vote_request(5, position(1, 1)));
  EXPECT_FALSE(server.take<VoteReply>(2).front().granted);
}

TEST(PreVote, IsRefusedWhileVoterHearsLeader) {
  Server server(Start{});
  server.hear(3, Term(1), heartbeat());
  server.hear(2, Term(1), pre_vote_request(2, {}));
  server.complete_writes();
  EXPECT_FALSE(server.take<VoteReply>(2).front().granted);
}

TEST(PreVote, DoesNotCountAsVote) {
  Server server(Start{});
  make_candidate(server);
  server.hear(2, server.term(), pre_vote(1));
  server.hear(3, server.term(), pre_vote(1));
  EXPECT_FALSE(server.leads());
}

TEST(PreVote, CandidateThatCannotWinKeepsItsTerm) {
  Server server(with_log({1}));
  for (int attempt = 0; attempt < 5; ++attempt) {
    server.wait_for_deadline();
    server.hear(2, Term(1), VoteReply{.campaign_term = Term(2), .pre_vote = true});
  }
  EXPECT_TRUE(server.campaigns());
  EXPECT_EQ(server.term(), Term(1));
}

TEST(PreVote, ServerReturningFromPartitionDoesNotDeposeLeader) {
  Cluster cluster(3);
  cluster.elect(1);
  cluster.cut_off(3);
  for (int i = 0; i < 5; ++i) {
    cluster[3].wait_for_deadline();
    cluster.settle();
  }
  cluster.reconnect(3);
  cluster[3].wait_for_deadline();
  cluster.heartbeat(1);
  EXPECT_TRUE(cluster[1].leads());
  EXPECT_EQ(cluster[1].term(), Term(1));
  EXPECT_TRUE(cluster[3].follows());
}

TEST(PreVote, FromEarlierCampaignDoesNotCount) {
  Server server(with_log({1}));
  server.wait_for_deadline();
  server.hear(2, Term(0), pre_vote(1));
  EXPECT_EQ(server.term(), Term(1));
}

// --- A campaign --------------------------------------------------------------------------------

TEST(Election, CandidateIncrementsItsTermAndVotesForItself) {
  Server server(with_log({1}));
  make_candidate(server);
  EXPECT_EQ(server.raft().state().hard_state, (HardState{Term(2), peer_of(1)}));
  for (const int other : {2, 3}) {
    const auto requests = server.take<RequestVote>(other);
    EXPECT_EQ(requests.back(), vote_request(2, position(1, 1)));
  }
}

TEST(Election, CandidateRequestsVotesAfterItsOwnVoteIsDurable) {
  Server server(Start{});
  server.wait_for_deadline();
  server.take_sent();
  server.hear(2, Term(0), pre_vote(1));
  EXPECT_TRUE(server.take_sent().empty());
  server.complete_write();
  EXPECT_EQ(server.take<RequestVote>().size(), 2U);
}

TEST(Election, CandidateStartsElectionTimerWhenItRequestsVotes) {
  Server server(Start{});
  server.wait_for_deadline();
  server.hear(2, Term(0), pre_vote(1));
  EXPECT_EQ(server.raft().deadline(), std::nullopt);
  server.wait(10 * kTimeout);
  EXPECT_EQ(server.term(), Term(1));
  server.complete_write();
  EXPECT_GE(*server.raft().deadline(), server.now() + kTimeout);
}

// If the candidate counted earlier votes, it could lead in a term that it forgets in a crash.
TEST(Election, VotesCountOnlyAfterCandidatesOwnVoteIsDurable) {
  Server server(Start{});
  server.wait_for_deadline();
  server.hear(2, Term(0), pre_vote(1));
  server.hear(2, Term(1), vote(1));
  server.hear(3, Term(1), vote(1));
  server.complete_write();
  EXPECT_FALSE(server.leads());
  server.hear(2, Term(1), vote(1));
  EXPECT_TRUE(server.leads());
}

// Makes the server a follower whose term is durable, and whose first entry is not.
void follow_with_stalled_disk(Server& server) {
  server.hear(2, Term(1), heartbeat());
  server.complete_writes();
  AppendEntries append = heartbeat();
  append.entries = entries_of({1});
  server.hear(2, Term(1), append);
}

TEST(Election, EarlierWriteDoesNotMakeCandidatesVoteDurable) {
  Server server(Start{});
  follow_with_stalled_disk(server);
  while (server.follows()) server.wait_for_deadline();
  server.hear(2, Term(1), pre_vote(2));
  ASSERT_EQ(server.writes().size(), 2U);
  server.complete_write();
  server.hear(2, Term(2), vote(2));
  EXPECT_FALSE(server.leads());
  server.complete_write();
  server.hear(2, Term(2), vote(2));
  EXPECT_TRUE(server.leads());
}

TEST(Election, StalledDiskDelaysButDoesNotPreventCampaign) {
  Server server(Start{});
  follow_with_stalled_disk(server);
  const Instant heard = server.now();
  server.wait_for_deadline();
  EXPECT_TRUE(server.follows());
  while (server.follows()) server.wait_for_deadline();
  EXPECT_GE(server.now() - heard, 8 * kTimeout);
  EXPECT_LT(server.now() - heard, 10 * kTimeout);
}

// Its requests could not leave before that write.
TEST(Election, NoCampaignBeginsUntilTermIsDurable) {
  Server server(Start{});
  server.hear(2, Term(1), heartbeat());
  for (int timeouts = 0; timeouts < 20; ++timeouts) server.wait_for_deadline();
  EXPECT_TRUE(server.follows());
  server.complete_writes();
  server.wait_for_deadline();
  EXPECT_TRUE(server.campaigns());
}

TEST(Election, SoleVoterLeadsOnceItsVoteIsDurable) {
  Server server(Start{.configuration = configuration_of(1)});
  EXPECT_TRUE(server.campaigns());
  server.complete_write();
  EXPECT_TRUE(server.leads());
}

TEST(Election, CandidateWinsWithVotesOfMajority) {
  Server server(Start{.configuration = configuration_of(5)});
  make_candidate(server);
  server.hear(2, Term(1), vote(1));
  EXPECT_FALSE(server.leads());
  server.hear(3, Term(1), vote(1));
  EXPECT_TRUE(server.leads());
}

TEST(Election, DuplicateVoteCountsOnce) {
  Server server(Start{.configuration = configuration_of(5)});
  make_candidate(server);
  server.hear(2, Term(1), vote(1));
  server.hear(2, Term(1), vote(1));
  EXPECT_FALSE(server.leads());
}

TEST(Election, RefusedVotesDoNotCount) {
  Server server(Start{});
  make_candidate(server);
  server.hear(2, Term(1), VoteReply{.campaign_term = Term(1)});
  server.hear(3, Term(1), VoteReply{.campaign_term = Term(1)});
  EXPECT_FALSE(server.leads());
}

TEST(Election, VotesFromEarlierCampaignDoNotCount) {
  Server server(Start{});
  make_candidate(server);
  make_candidate(server);
  ASSERT_EQ(server.term(), Term(2));
  server.hear(2, Term(1), vote(1));
  server.hear(3, Term(1), vote(1));
  EXPECT_FALSE(server.leads());
}

TEST(Election, VotesFromOtherIncarnationsDoNotCount) {
  // The member has incarnation 7. A server of an earlier incarnation has lost its disk since; one
  // of a later incarnation is not a member yet.
  for (const std::uint64_t incarnation : {6U, 8U}) {
    Configuration configuration = configuration_of(3);
    configuration.members[1].incarnation = Incarnation(7);
    Server server(Start{.configuration = configuration});
    server.wait_for_deadline();
    server.hear(3, Term(0), pre_vote(1));
    server.complete_write();
    Message reply = server.message(2, Term(1), vote(1));
    reply.from.incarnation = Incarnation(incarnation);
    server.hear(reply);
    EXPECT_FALSE(server.leads());
  }
}

TEST(Election, JointConfigurationRequiresBothMajorities) {
  Configuration configuration = configuration_of(5);
  configuration.voters = {id_of(1), id_of(2), id_of(3)};
  configuration.outgoing_voters = {id_of(1), id_of(4), id_of(5)};
  Server server(Start{.configuration = configuration});
  make_candidate(server);
  server.hear(2, Term(1), vote(1));
  server.hear(3, Term(1), vote(1));
  EXPECT_FALSE(server.leads());
  server.hear(4, Term(1), vote(1));
  EXPECT_TRUE(server.leads());
}

TEST(Election, CandidateRequestsPreVotesAgainAfterSplitVote) {
  Server server(Start{});
  make_candidate(server);
  server.take_sent();
  server.wait_for_deadline();
  EXPECT_TRUE(server.campaigns());
  EXPECT_EQ(server.term(), Term(1));
  EXPECT_EQ(server.take<RequestVote>(2), std::vector{pre_vote_request(2, {})});
  server.hear(2, Term(1), pre_vote(2));
  EXPECT_EQ(server.term(), Term(2));
}

TEST(Election, CandidateFollowsLeaderOfItsTerm) {
  Server server(Start{});
  make_candidate(server);
  server.hear(3, Term(1), heartbeat());
  EXPECT_TRUE(server.follows());
  EXPECT_EQ(server.raft().leader()->peer.id, id_of(3));
}

TEST(Election, CandidateDoesNotFollowLeaderOfEarlierTerm) {
  Server server(with_log({1}));
  make_candidate(server);
  server.hear(3, Term(1), heartbeat());
  EXPECT_TRUE(server.campaigns());
}

TEST(Election, ServersAgreeOnTheLeader) {
  Cluster cluster(5);
  cluster.elect(4);
  for (int number = 1; number <= 5; ++number) {
    EXPECT_EQ(cluster[number].leads(), number == 4);
    EXPECT_EQ(cluster[number].raft().leader()->peer.id, id_of(4));
  }
}

}  // namespace
}  // namespace anchor::raft::election_test
