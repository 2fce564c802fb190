#include "core/raft/leader_lease.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "tests/core/raft/raft_cluster.h"
#include "tests/core/raft/votes.h"

// Promises and leases: dissertation 6.4.1.
namespace anchor::raft::lease_test {
namespace {

constexpr Options kDefaults{};
constexpr Duration kTimeout = kDefaults.election_timeout;

void ask_by_lease(Server& server, std::uint64_t context) {
  server.step([&](Raft& raft) { raft.request_read_index(context, true); });
}

bool lease_read(Server& server, std::uint64_t context) {
  ask_by_lease(server, context);
  return server.confirmed_read(context).has_value();
}

Round newest_round(const Server& server) {
  return std::get<Leader>(server.raft().role()).round;
}
// Waits until the leader starts a new round, and returns that.
Round begin_round(Server& server) {
  const Round before = newest_round(server);
  while (newest_round(server) == before) server.wait_for_deadline();
  return newest_round(server);
}

AppendAccepted answer(const Server& server, Round round, Duration promise) {
  return {.match_index = Index(server.last_index()),
          .round = round,
          .promise = promise,
          .sent = Instant(1s)};
}

// --- The leader ---------------------------------------------------------------------------------

TEST(Lease, LetsLeaderAnswerReadsWithoutRound) {
  Server server(Start{});
  make_established_leader(server);
  EXPECT_FALSE(lease_read(server, 1)) << "no follower has given a promise yet";
  server.hear(2, Term(1), answer(server, begin_round(server), kTimeout));
  server.take_sent();
  EXPECT_TRUE(lease_read(server, 2));
  EXPECT_TRUE(server.take<AppendEntries>().empty());
}

// The follower's clock may be fast and the leader's slow, each by the maximum drift of 10%. So a
// promise of 110 ms is a lease of 90 ms.
TEST(Lease, LastsPromiseMinusDriftFromStartOfRound) {
  Server server(Start{.options = {.max_clock_drift_ppm = 100'000}});
  make_established_leader(server);
  const Round round = begin_round(server);
  const Instant sent = server.now();
  server.wait(10ms);
  server.hear(2, Term(1), answer(server, round, 110ms));
  server.wait(sent + 90ms - 1us - server.now());
  EXPECT_TRUE(lease_read(server, 1));
  server.wait(1us);
  EXPECT_FALSE(lease_read(server, 2));
}

TEST(Lease, EndsWithShortestPromiseOfQuorum) {
  Server server(Start{.configuration = configuration_of(5)});
  make_established_leader(server);
  const Round round = begin_round(server);
  const Instant sent = server.now();
  server.hear(2, Term(1), answer(server, round, kTimeout));
  EXPECT_FALSE(lease_read(server, 1)) << "two of five servers are not a quorum";
  server.hear(3, Term(1), answer(server, round, 40ms));
  EXPECT_TRUE(lease_read(server, 2));
  server.wait(sent + 40ms - server.now());
  EXPECT_FALSE(lease_read(server, 3));
}

TEST(Lease, IsLimitedByLeadersElectionTimeout) {
  Server server(Start{});
  make_established_leader(server);
  const Round round = begin_round(server);
  const Instant sent = server.now();
  server.hear(2, Term(1), answer(server, round, Duration::max()));
  server.wait(sent + kTimeout - 10ms - server.now());
  EXPECT_TRUE(lease_read(server, 1));
  server.wait(sent + kTimeout - server.now());
  EXPECT_FALSE(server.leads() && lease_read(server, 2));
}

TEST(Lease, IgnoresAnswersToRoundsThatWereNotSent) {
  Server server(Start{});
  make_established_leader(server);
  const Round round = begin_round(server);
  server.hear(2, Term(1), answer(server, round.next(), kTimeout));
  server.hear(2, Term(1), answer(server, Round(0), kTimeout));
  EXPECT_FALSE(lease_read(server, 1));
}

// Until then, the leader's commit index may be behind the previous leader's (dissertation 6.4).
TEST(Lease, RequiresCommittedEntryOfLeadersTerm) {
  Server server(Start{});
  make_leader(server);
  server.complete_writes();
  const Round round = newest_round(server);
  server.hear(2, Term(1), AppendAccepted{.match_index = {}, .round = round, .promise = kTimeout});
  EXPECT_FALSE(lease_read(server, 1));
  server.hear(2, Term(1), answer(server, round, kTimeout));
  EXPECT_EQ(server.confirmed_read(1), Index(1));
}

TEST(Lease, ReadsAskQuorumWithoutLease) {
  Server server(Start{});
  make_established_leader(server);
  ask_by_lease(server, 1);
  const auto requests = server.take<AppendEntries>(2);
  ASSERT_FALSE(requests.empty());
  server.hear(2, Term(1), answer(server, requests.back().round, Duration()));
  EXPECT_EQ(server.confirmed_read(1), Index(1));
}

TEST(Lease, EndsForRestOfTermOnLeadershipTransfer) {
  Server server(Start{});
  make_established_leader(server);
  const Round round = begin_round(server);
  server.hear(2, Term(1), answer(server, round, kTimeout));
  server.hear(3, Term(1), answer(server, round, kTimeout));
  EXPECT_TRUE(lease_read(server, 1));
  ASSERT_TRUE(server.transfer(2));
  ASSERT_EQ(server.take<TimeoutNow>(2).size(), 1U);
  EXPECT_FALSE(lease_read(server, 2));
  // The transfer fails, but its target may still start an election.
  server.wait(kTimeout / 2);
  server.hear(2, Term(1), answer(server, begin_round(server), kTimeout));
  server.wait(kTimeout / 2);
  ASSERT_TRUE(server.leads());
  server.hear(2, Term(1), answer(server, begin_round(server), kTimeout));
  EXPECT_EQ(server.count_events<TransferFailed>(), 1U);
  EXPECT_FALSE(lease_read(server, 3));
}

TEST(Lease, OfSoleVoterNeedsNoPromises) {
  Server server(Start{.configuration = configuration_of(1)});
  server.complete_writes();
  ASSERT_TRUE(server.leads());
  EXPECT_TRUE(lease_read(server, 1));
}

TEST(Lease, AnswersReadRequestOfFollower) {
  Server server(Start{.configuration = configuration_of(5)});
  make_established_leader(server);
  const Round round = begin_round(server);
  for (const int follower : {2, 4}) server.hear(follower, Term(1), answer(server, round, kTimeout));
  server.take_sent();
  server.hear(3, Term(1), ReadIndexRequest{.context = 7, .lease = true});
  const auto replies = server.take<ReadIndexReply>(3);
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(
      replies[0],
      (ReadIndexReply{
          .context = 7, .requester_boot = Boot(1), .read_index = Index(1), .by_lease = true}));
}

// --- The voter ----------------------------------------------------------------------------------

// Returns a follower that has just heard its leader, server 2, in term 1.
Server make_follower() {
  Server server(Start{.term = Term(1)});
  server.hear(2, Term(1), heartbeat(1));
  server.complete_writes();
  return server;
}

bool grants(Server& server, int candidate, Term term, bool transfer = false) {
  server.take<VoteReply>();
  server.hear(candidate, term,
              RequestVote{.campaign_term = term, .transfer = transfer, .last = position(9, 1)});
  server.complete_writes();
  const auto replies = server.take<VoteReply>();
  return !replies.empty() && replies.back().granted;
}

TEST(Promise, IsDurableBeforeItIsSent) {
  Server server(Start{.term = Term(1)});
  server.hear(2, Term(1), heartbeat(1));
  EXPECT_TRUE(server.take<AppendAccepted>().empty());
  ASSERT_EQ(server.writes().size(), 1U);
  EXPECT_EQ(server.writes().front().hard_state,
            (HardState{.term = Term(1), .vote = {}, .longest_promise = kTimeout}));
  server.complete_writes();
  const auto answers = server.take<AppendAccepted>();
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].promise, kTimeout);
  // The same promise is not written again.
  server.hear(2, Term(1), heartbeat(2));
  EXPECT_TRUE(server.writes().empty());
  EXPECT_EQ(server.take<AppendAccepted>().size(), 1U);
}

TEST(Promise, HoldsInLaterTermsUntilItExpires) {
  Server server = make_follower();
  // In the new term the server has no leader, but its promise still holds.
  server.hear(3, Term(2), ReadIndexReply{});
  ASSERT_EQ(server.term(), Term(2));
  server.wait(kTimeout - 1us);
  EXPECT_FALSE(grants(server, 3, Term(3)));
  EXPECT_EQ(server.term(), Term(2)) << "an ignored vote request does not change the term";
  server.wait(1us);
  EXPECT_TRUE(grants(server, 3, Term(3)));
}

TEST(Promise, DoesNotPreventReelectionOfSameLeader) {
  Server server = make_follower();
  EXPECT_TRUE(grants(server, 2, Term(2)));
}

TEST(Promise, DoesNotPreventLeadershipTransfer) {
  Server server = make_follower();
  EXPECT_FALSE(grants(server, 3, Term(2)));
  EXPECT_TRUE(grants(server, 3, Term(2), true));
}

TEST(Promise, PreventsAllVotesAfterRestartUntilItExpires) {
  Server server = make_follower();
  server.restart();
  server.wait(kTimeout - 1us);
  EXPECT_FALSE(grants(server, 3, Term(2)));
  EXPECT_FALSE(grants(server, 2, Term(2))) << "the server does not remember which leader it was";
  server.wait(1us);
  EXPECT_TRUE(grants(server, 3, Term(2)));
}

TEST(Promise, HasItsStoredDurationAfterRestart) {
  Server server(Start{.term = Term(1), .longest_promise = 10 * kTimeout, .options = kDefaults});
  // The server hears a leader meanwhile, but that may not be the one that has its promise.
  server.wait(kTimeout);
  server.hear(2, Term(1), heartbeat(1));
  server.wait(9 * kTimeout - 1us);
  EXPECT_TRUE(server.follows()) << "the promise also forbids a vote for itself";
  EXPECT_FALSE(grants(server, 3, Term(2)));
  server.wait(1us);
  EXPECT_TRUE(grants(server, 3, Term(2)) || server.campaigns());
}

TEST(Promise, SoleVoterWithoutPromiseCampaignsImmediately) {
  Server server(Start{.configuration = configuration_of(1)});
  EXPECT_FALSE(server.follows());
}

TEST(Promise, SoleVoterWaitsUntilItsEarlierPromiseExpires) {
  Server server(
      Start{.configuration = configuration_of(1), .term = Term(1), .longest_promise = kTimeout});
  server.wait(kTimeout - 1us);
  EXPECT_TRUE(server.follows());
  server.wait(1us);
  EXPECT_FALSE(server.follows());
}

// --- The age of data ----------------------------------------------------------------------------

TEST(Freshness, OfLeaderIsStartOfLastRoundThatQuorumAnswered) {
  Server server(Start{});
  make_established_leader(server);
  const Round round = begin_round(server);
  const Instant began = server.now();
  server.wait(20ms);
  server.hear(2, Term(1), answer(server, round, Duration()));
  const auto fresh = server.raft().freshness();
  ASSERT_TRUE(fresh);
  EXPECT_EQ(fresh->index, Index(1));
  EXPECT_EQ(fresh->as_of, began);
}

TEST(Freshness, IsSentWithEchoOfFollowersLastTimestamp) {
  Server server(Start{});
  make_established_leader(server);
  server.hear(2, Term(1), answer(server, begin_round(server), Duration()));
  server.take_sent();
  server.wait_for_deadline();
  const auto requests = server.take<AppendEntries>(2);
  ASSERT_EQ(requests.size(), 1U);
  EXPECT_EQ(
      requests[0].stamp,
      (FreshnessStamp{.boot = Boot(1), .echo = Instant(1s), .age = kDefaults.heartbeat_interval}));
  // Server 3 has not sent a timestamp yet that the leader could return.
  EXPECT_EQ(server.take<AppendEntries>(3).back().stamp, std::nullopt);
}

TEST(Freshness, OfFollowerIsEchoedTimestampMinusAge) {
  Server server = make_follower();
  AppendEntries request = heartbeat(2);
  request.stamp = FreshnessStamp{.boot = Boot(1), .echo = Instant(50s), .age = 20ms};
  server.hear(2, Term(1), request);
  const auto fresh = server.raft().freshness();
  ASSERT_TRUE(fresh);
  EXPECT_EQ(fresh->as_of, Instant(50s) - 20ms);
}

// The clock may start from another value in each boot.
TEST(Freshness, IgnoresTimestampsOfOtherBoot) {
  Server server = make_follower();
  AppendEntries request = heartbeat(2);
  request.stamp = FreshnessStamp{.boot = Boot(2), .echo = Instant(50s), .age = 20ms};
  server.hear(2, Term(1), request);
  EXPECT_FALSE(server.raft().freshness());
}

TEST(Freshness, IgnoresImpossibleTimestamps) {
  for (const FreshnessStamp& stamp :
       {FreshnessStamp{.boot = Boot(1), .echo = Instant::max(), .age = 1ms},
        FreshnessStamp{.boot = Boot(1), .echo = Instant(1s), .age = Duration::max()},
        FreshnessStamp{.boot = Boot(1), .echo = Instant(1s), .age = Duration(-1)},
        FreshnessStamp{.boot = Boot(1), .echo = Instant(), .age = 1ms}}) {
    Server server = make_follower();
    AppendEntries request = heartbeat(2);
    request.stamp = stamp;
    server.hear(2, Term(1), request);
    EXPECT_FALSE(server.raft().freshness());
  }
}

}  // namespace
}  // namespace anchor::raft::lease_test
