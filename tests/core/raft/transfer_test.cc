#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "tests/core/raft/members.h"

// Leadership transfer: dissertation 3.10.
namespace anchor::raft::transfer_test {
namespace {

constexpr Duration kTimeout = Options{}.election_timeout;
constexpr Duration kHeartbeat = Options{}.heartbeat_interval;

// --- The leader ---------------------------------------------------------------------------------

TEST(Transfer, AsksTargetWithWholeLogToCampaignImmediately) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_EQ(leader.transfer(2), id_of(2));
  EXPECT_EQ(leader.take<TimeoutNow>(2).size(), 1U);
  EXPECT_TRUE(leader.take<TimeoutNow>(3).empty());
  EXPECT_TRUE(leader.leads());
}

TEST(Transfer, BringsTargetsLogUpToDateFirst) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.propose());
  ASSERT_TRUE(leader.transfer(2));
  EXPECT_EQ(leader.take<AppendEntries>(2).size(), 1U);
  acknowledge_all(leader, {3});
  EXPECT_TRUE(leader.take<TimeoutNow>().empty());
  acknowledge(leader, 2);
  EXPECT_EQ(leader.take<TimeoutNow>(2).size(), 1U);
}

// A leader that needs a snapshot would have to transfer leadership again.
TEST(Transfer, IsRefusedIfTargetNeedsSnapshot) {
  Server leader(Start{});
  make_established_leader(leader);
  leader.hear(2, leader.term(),
              AppendAccepted{.match_index = Index(1), .round = {}, .snapshot_wanted = Index(1)});
  EXPECT_EQ(leader.transfer(2).error().reason, AdminRefusal::kNotReady);
  EXPECT_EQ(leader.transfer({}), id_of(3));
}

TEST(Transfer, AsksTargetOnce) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.transfer(2));
  pass(leader, kTimeout - 1ms, {2, 3});
  EXPECT_EQ(leader.take<TimeoutNow>().size(), 1U);
}

// Otherwise the target might never have the whole log.
TEST(Transfer, StopsProposals) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.transfer(2));
  EXPECT_TRUE(leader.raft().transferring());
  EXPECT_EQ(leader.propose().error(), ProposalRefused::kTransferring);
  EXPECT_EQ(leader.last_index(), 1U);
}

TEST(Transfer, IsAbortedAfterElectionTimeout) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.transfer(2));
  pass(leader, kTimeout - 1ms, {2, 3});
  EXPECT_TRUE(leader.raft().transferring());
  leader.wait(1ms);
  EXPECT_FALSE(leader.raft().transferring());
  EXPECT_EQ(leader.count_events<TransferFailed>(), 1U);
  EXPECT_TRUE(leader.leads());
  EXPECT_TRUE(leader.propose());
}

// Returns a leader whose only follower needs two timeouts for a write, and lacks the last entry. A
// transfer then gets five timeouts.
Server make_leader_of_slow_follower() {
  Server leader(Start{.configuration = configuration_of(2)});
  make_established_leader(leader);
  for (int write = 0; write < 2; ++write) {
    EXPECT_TRUE(leader.propose());
    leader.complete_writes();
    pass(leader, 2 * kTimeout, {2});
    acknowledge(leader, 2);
  }
  EXPECT_TRUE(leader.propose());
  leader.complete_writes();
  return leader;
}

TEST(Transfer, LeavesSlowTargetTimeToVoteAfterCatchingUp) {
  Server leader = make_leader_of_slow_follower();
  ASSERT_TRUE(leader.transfer(2));
  pass(leader, 4 * kTimeout, {2});
  acknowledge(leader, 2);
  pass(leader, 3 * kTimeout, {2});
  EXPECT_TRUE(leader.raft().transferring());
  pass(leader, 2 * kTimeout, {2});
  EXPECT_EQ(leader.count_events<TransferFailed>(), 1U);
}

TEST(Transfer, OfUnfitLeaderPausesAfterLongAttempt) {
  Server leader = make_leader_of_slow_follower();
  leader.step([](Raft& raft) { raft.state_dropped(Index(1)); });
  pass(leader, 9 * kTimeout / 2, {2});
  acknowledge(leader, 2);
  pass(leader, 5 * kTimeout, {2});
  EXPECT_EQ(leader.count_events<TransferFailed>(), 1U);
  EXPECT_FALSE(leader.raft().transferring());
}

TEST(Transfer, SetsDeadlineForItsTimeout) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.transfer(2));
  pass(leader, kTimeout - 1ms, {2, 3});
  EXPECT_EQ(leader.raft().deadline(), leader.now() + 1ms);
}

TEST(Transfer, ToSameTargetAgainChangesNothing) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.transfer(2));
  EXPECT_EQ(leader.transfer(2), id_of(2));
  EXPECT_EQ(leader.transfer(), id_of(2));
  EXPECT_EQ(leader.count_events<TransferStarted>(), 1U);
  const auto refused = leader.transfer(3);
  EXPECT_EQ(reason_of(refused), AdminRefusal::kChangeInProgress);
  EXPECT_EQ(refused.error().message, "leadership is being handed over to s2");
}

TEST(Transfer, ToLeaderItselfSucceedsImmediately) {
  Server leader(Start{});
  make_established_leader(leader);
  EXPECT_EQ(leader.transfer(1), id_of(1));
  EXPECT_FALSE(leader.raft().transferring());
}

// --- The choice of the target -------------------------------------------------------------------

TEST(TransferTarget, MustBeVoter) {
  Server leader(Start{.configuration = members_of({1, 2, 3}, {}, {4})});
  make_established_leader(leader);
  EXPECT_EQ(reason_of(leader.transfer(9)), AdminRefusal::kNotFound);
  const auto refused = leader.transfer(4);
  EXPECT_EQ(reason_of(refused), AdminRefusal::kNotReady);
  EXPECT_EQ(refused.error().message, "s4 is not a voter");
}

// An outgoing voter is about to leave the cluster.
TEST(TransferTarget, MustNotBeOutgoingVoter) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.change(remove(3)));
  ASSERT_TRUE(leader.raft().configuration().joint());
  EXPECT_EQ(reason_of(leader.transfer(3)), AdminRefusal::kNotReady);
}

TEST(TransferTarget, MustAnswerPromptly) {
  Server leader(Start{});
  make_established_leader(leader);
  pass(leader, kTimeout / 2, {3});
  const auto refused = leader.transfer(2);
  EXPECT_EQ(reason_of(refused), AdminRefusal::kNotReady);
  EXPECT_EQ(refused.error().message, "s2 does not answer promptly");
  EXPECT_TRUE(leader.transfer(3));
}

// Server 2 answers each heartbeat, but does not acknowledge the new entry because its disk is slow.
TEST(TransferTarget, MustStoreEntriesPromptly) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.propose());
  acknowledge_all(leader, {3});
  pass(leader, kTimeout / 2, {2, 3});
  EXPECT_EQ(reason_of(leader.transfer(2)), AdminRefusal::kNotReady);
  EXPECT_EQ(leader.transfer(), id_of(3));
}

TEST(TransferTarget, DefaultsToVoterWithLongestLog) {
  for (const int best : {2, 3}) {
    Server leader(Start{});
    make_established_leader(leader);
    ASSERT_TRUE(leader.propose());
    acknowledge_all(leader, {best});
    EXPECT_EQ(leader.transfer(), id_of(best));
  }
}

TEST(TransferTarget, CannotBeChosenIfNoVoterAnswersPromptly) {
  Server leader(Start{});
  make_established_leader(leader);
  pass(leader, kTimeout / 2, {});
  const auto refused = leader.transfer();
  EXPECT_EQ(reason_of(refused), AdminRefusal::kNotReady);
  EXPECT_EQ(refused.error().message, "no other voter answers promptly");
}

// --- The target's election ----------------------------------------------------------------------

// Makes s1 a follower that has just heard its leader s2.
void make_follower(Server& server) {
  server.hear(2, Term(1),
              AppendEntries{.previous = {}, .commit_index = {}, .round = Round(1), .entries = {}});
  server.complete_writes();
  server.take_sent();
}

TEST(TimeoutNow, StartsElectionImmediatelyWithoutPreVote) {
  Server server(Start{});
  make_follower(server);
  server.hear(2, Term(1), TimeoutNow{});
  EXPECT_EQ(server.term(), Term(2));
  server.complete_writes();
  const auto requests = server.take<RequestVote>(3);
  ASSERT_EQ(requests.size(), 1U);
  EXPECT_FALSE(requests.front().pre_vote);
  EXPECT_TRUE(requests.front().transfer);
}

TEST(TimeoutNow, IsAcceptedFromLeaderOnly) {
  Server server(Start{});
  make_follower(server);
  server.hear(3, Term(1), TimeoutNow{});
  EXPECT_TRUE(server.follows());
  EXPECT_EQ(server.term(), Term(1));
}

TEST(TimeoutNow, OfEarlierTermIsIgnored) {
  Server server(Start{});
  make_follower(server);
  server.hear(3, Term(2),
              AppendEntries{.previous = {}, .commit_index = {}, .round = Round(1), .entries = {}});
  server.hear(2, Term(1), TimeoutNow{});
  EXPECT_EQ(server.term(), Term(2));
}

TEST(TimeoutNow, IsIgnoredByLearner) {
  Server server(Start{.configuration = members_of({2, 3}, {}, {1})});
  make_follower(server);
  server.hear(2, Term(1), TimeoutNow{});
  EXPECT_TRUE(server.follows());
}

// Voters accept this request although they hear the leader, because the leader has asked for the
// election (4.2.3).
TEST(TimeoutNow, GetsVotesOfServersThatHearLeader) {
  Server server(Start{});
  make_follower(server);
  RequestVote request{.campaign_term = Term(2), .last = {}};
  server.hear(3, Term(2), request);
  server.complete_writes();
  EXPECT_TRUE(server.take<VoteReply>(3).empty());
  request.transfer = true;
  server.hear(3, Term(2), request);
  server.complete_writes();
  EXPECT_TRUE(server.take<VoteReply>(3).front().granted);
}

TEST(TimeoutNow, DoesNotElectServerWhoseLogIsBehind) {
  Server server(Start{.log_terms = {1, 1}});
  server.hear(3, Term(2),
              RequestVote{.campaign_term = Term(2), .transfer = true, .last = position(1, 1)});
  server.complete_writes();
  EXPECT_FALSE(server.take<VoteReply>(3).front().granted);
}

// If this campaign fails, the next one starts with pre-votes as usual.
TEST(TimeoutNow, SkipsPreVoteOnlyOnce) {
  Server server(Start{});
  make_follower(server);
  server.hear(2, Term(1), TimeoutNow{});
  server.complete_writes();
  server.take_sent();
  server.wait_for_deadline();
  const auto requests = server.take<RequestVote>(3);
  ASSERT_EQ(requests.size(), 1U);
  EXPECT_TRUE(requests.front().pre_vote);
  EXPECT_FALSE(requests.front().transfer);
}

TEST(Transfer, MovesLeadershipWithoutElectionTimeout) {
  Cluster cluster(3);
  cluster.elect(1);
  const Term term = cluster[1].term();
  ASSERT_TRUE(cluster[1].propose());
  ASSERT_TRUE(cluster[1].transfer(3));
  cluster.settle();
  EXPECT_TRUE(cluster[3].leads());
  EXPECT_EQ(cluster[3].term(), term.next());
  EXPECT_TRUE(cluster[1].follows());
  EXPECT_EQ(cluster[3].log_terms().back(), term.next().value());
}

TEST(Transfer, LeaderStaysIfTargetIsUnreachable) {
  Cluster cluster(3);
  cluster.elect(1);
  cluster.cut_off(3);
  ASSERT_TRUE(cluster[1].transfer(3));
  for (Duration time{}; time < kTimeout; time += kHeartbeat) cluster.heartbeat(1);
  EXPECT_TRUE(cluster[1].leads());
  EXPECT_TRUE(cluster[1].propose());
}

// --- A leader whose disk stalls (hashicorp/raft #503, etcd #13527) ------------------------------

// Makes s1 a leader whose disk does not complete the write of an entry that its followers have.
void make_leader_with_stalled_disk(Server& leader) {
  make_established_leader(leader);
  ASSERT_TRUE(leader.propose());
  acknowledge(leader, 2);
  acknowledge(leader, 3);
}

TEST(StalledDisk, MakesLeaderHandOverAfterElectionTimeout) {
  Server leader(Start{});
  make_leader_with_stalled_disk(leader);
  pass(leader, kTimeout - 1ms, {2, 3});
  EXPECT_EQ(leader.count_events<TransferStarted>(), 0U);
  pass(leader, kHeartbeat, {2, 3});
  EXPECT_EQ(leader.count_events<TransferStarted>(), 1U);
  EXPECT_EQ(leader.take<TimeoutNow>().size(), 1U);
}

// Returns a leader whose syncs take 200 ms. It has begun to replace files, and a write waits behind
// that.
Server make_shrinking_leader() {
  Server leader(Start{});
  make_established_leader(leader);
  const auto write = [&] {
    ASSERT_TRUE(leader.propose());
    acknowledge(leader, 2);
    acknowledge(leader, 3);
  };
  for (int i = 0; i < 2; ++i) {
    write();
    pass(leader, 200ms, {2, 3});
    leader.complete_writes();
  }
  leader.step([](Raft& raft) { raft.request_shrink(); });
  write();
  return leader;
}

TEST(StalledDisk, MayTakeManySyncsToReplaceFiles) {
  Server leader = make_shrinking_leader();
  pass(leader, 3900ms, {2, 3});
  EXPECT_EQ(leader.count_events<TransferStarted>(), 0U);
  pass(leader, 200ms, {2, 3});
  EXPECT_EQ(leader.count_events<TransferStarted>(), 1U);
}

TEST(StalledDisk, IsNotShownByWriteThatWaitedForReplacedFiles) {
  Server leader = make_shrinking_leader();
  pass(leader, 2s, {2, 3});
  leader.complete_write();
  pass(leader, 200ms, {2, 3});
  EXPECT_EQ(leader.count_events<TransferStarted>(), 0U);
}

// The next leader would need the slow disk of server 3 or of this server.
TEST(StalledDisk, CausesNoTransferWithoutFasterQuorumUntilItHangs) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.propose());
  acknowledge(leader, 2);
  pass(leader, 10s - kHeartbeat, {2, 3});
  EXPECT_EQ(leader.count_events<TransferStarted>(), 0U);
  pass(leader, kHeartbeat, {2, 3});
  EXPECT_EQ(leader.count_events<TransferStarted>(), 1U);
}

Server make_leader_whose_disk_has_hung() {
  Server leader(Start{});
  make_established_leader(leader);
  EXPECT_TRUE(leader.propose());
  acknowledge(leader, 2);
  pass(leader, 10s, {2, 3});
  return leader;
}

// Afterwards the old leader could not answer the client until its disk has stored the new term.
TEST(StalledDisk, DelaysHandOverUntilLastEntryIsCommitted) {
  Server leader = make_leader_whose_disk_has_hung();
  EXPECT_TRUE(leader.take<TimeoutNow>().empty());
  acknowledge(leader, 3);
  EXPECT_EQ(leader.take<TimeoutNow>().size(), 1U);
}

// Server 3 may lack entries that only the stalled disk has.
TEST(StalledDisk, MakesLeaderHandOverIfLastEntryCannotBeCommitted) {
  Server leader = make_leader_whose_disk_has_hung();
  ASSERT_TRUE(leader.take<TimeoutNow>().empty());
  pass(leader, kTimeout / 2 + kHeartbeat, {2, 3});
  EXPECT_EQ(leader.take<TimeoutNow>().size(), 1U);
  EXPECT_EQ(leader.count_events<TransferFailed>(), 0U);
}

// Their disks may be as slow.
TEST(StalledDisk, CausesNoTransferToFollowersThatWereIdleMeanwhile) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.propose());
  pass(leader, kTimeout - kHeartbeat, {2, 3});
  acknowledge(leader, 2);
  acknowledge(leader, 3);
  pass(leader, kTimeout, {2, 3});
  EXPECT_EQ(leader.count_events<TransferStarted>(), 0U);
}

TEST(StalledDisk, DoesNotCauseTransfersInQuickSuccession) {
  Server leader(Start{});
  make_leader_with_stalled_disk(leader);
  pass(leader, kTimeout + kHeartbeat, {2, 3});
  ASSERT_EQ(leader.count_events<TransferStarted>(), 1U);
  pass(leader, 3 * kTimeout, {2, 3});
  EXPECT_EQ(leader.count_events<TransferFailed>(), 1U);
  EXPECT_EQ(leader.count_events<TransferStarted>(), 1U);
  EXPECT_TRUE(leader.leads());
  pass(leader, kTimeout, {2, 3});
  EXPECT_EQ(leader.count_events<TransferStarted>(), 2U);
}

// All servers may share one slow disk, and one of them must lead.
TEST(StalledDisk, DoesNotCauseTransferIfOtherDisksStallToo) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.propose());
  pass(leader, 4 * kTimeout, {2, 3});
  EXPECT_EQ(leader.count_events<TransferStarted>(), 0U);
  EXPECT_TRUE(leader.leads());
}

TEST(StalledDisk, DoesNotCauseTransferIfItRecoversInTime) {
  Server leader(Start{});
  make_leader_with_stalled_disk(leader);
  pass(leader, kTimeout - 1ms, {2, 3});
  leader.complete_writes();
  pass(leader, kTimeout, {2, 3});
  EXPECT_EQ(leader.count_events<TransferStarted>(), 0U);
}

}  // namespace
}  // namespace anchor::raft::transfer_test
