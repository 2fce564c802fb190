#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "tests/core/raft/raft_cluster.h"
#include "tests/core/raft/votes.h"

// The sender of AppendEntries: dissertation 3.5, 3.6.2 and 10.2.
namespace anchor::raft::leader_test {
namespace {

using Terms = std::vector<std::uint64_t>;

AppendAccepted accepted(std::uint64_t match, std::uint64_t round = 0) {
  return {.match_index = Index(match), .round = Round(round)};
}
AppendRejected rejected(std::uint64_t previous, LogPosition hint) {
  return {.previous_index = Index(previous), .hint = hint, .round = {}};
}

// --- A new leader ------------------------------------------------------------------------------

TEST(Leader, AppendsNoOpOfItsTermWhenElected) {
  Server server(with_log({1, 1}));
  make_leader(server);
  ASSERT_EQ(server.log_terms(), (Terms{1, 1, 2}));
  EXPECT_TRUE(std::holds_alternative<NoOp>(server.log().back().payload));
}

TEST(Leader, SendsAppendEntriesToAllImmediatelyAfterElection) {
  Server server(with_log({1, 1}));
  make_leader(server);
  for (const int follower : {2, 3}) {
    const auto requests = server.take<AppendEntries>(follower);
    ASSERT_EQ(requests.size(), 1U);
    EXPECT_EQ(requests.front().previous, position(2, 1));
    EXPECT_EQ(terms_of(requests.front().entries), Terms{2});
  }
}

TEST(Leader, NeverChangesItsOwnLog) {
  Server server(with_log({1, 1}));
  make_leader(server);
  const std::vector<Entry> before = server.log();
  server.hear(
      2, server.term(),
      AppendEntries{
          .previous = {}, .commit_index = {}, .round = {}, .entries = entries_of({2, 2, 2})});
  EXPECT_EQ(server.log(), before);
}

TEST(Leader, SendsHeartbeatsWhileIdle) {
  Server server(Start{});
  make_established_leader(server);
  server.wait_for_deadline();
  server.take_sent();
  server.wait(Options{}.heartbeat_interval);
  for (const int follower : {2, 3}) {
    const auto heartbeats = server.take<AppendEntries>(follower);
    ASSERT_EQ(heartbeats.size(), 1U);
    EXPECT_TRUE(heartbeats.front().entries.empty());
    EXPECT_EQ(heartbeats.front().commit_index, Index(1));
  }
}

TEST(Leader, OnlyLeaderAcceptsProposals) {
  Server server(Start{});
  EXPECT_EQ(server.propose().error(), ProposalRefused::kNotLeader);
  make_candidate(server);
  EXPECT_EQ(server.propose().error(), ProposalRefused::kNotLeader);
}

// --- Sending -----------------------------------------------------------------------------------

TEST(Pipeline, SendsEntriesBeforeLeaderHasStoredThem) {
  Server server(Start{});
  make_established_leader(server);
  EXPECT_TRUE(server.propose());
  EXPECT_EQ(server.writes().size(), 1U);
  EXPECT_EQ(server.take<AppendEntries>(2).size(), 1U);
}

TEST(Pipeline, ProposalsOfOneStepShareOneMessageAndOneWrite) {
  Server server(Start{});
  make_established_leader(server);
  server.step([](Raft& raft) {
    for (int i = 0; i < 64; ++i) EXPECT_TRUE(raft.propose(Bytes::copy_of("x")));
  });
  ASSERT_EQ(server.writes().size(), 1U);
  EXPECT_EQ(server.writes().front().entries.size(), 64U);
  const auto requests = server.take<AppendEntries>(2);
  ASSERT_EQ(requests.size(), 1U);
  EXPECT_EQ(requests.front().entries.size(), 64U);
}

TEST(Pipeline, ProbedFollowerGetsOneMessageAtATime) {
  Server server(Start{});
  make_leader(server);
  server.take_sent();
  EXPECT_TRUE(server.propose());
  EXPECT_TRUE(server.take<AppendEntries>(2).empty());
  server.hear(2, server.term(), accepted(1));
  EXPECT_EQ(server.take<AppendEntries>(2).front().previous, position(1, 1));
}

TEST(Pipeline, SendsNextEntriesWithoutWaitingForAnswers) {
  Server server(Start{});
  make_established_leader(server);
  for (const std::uint64_t previous : {1U, 2U, 3U}) {
    EXPECT_TRUE(server.propose());
    const auto requests = server.take<AppendEntries>(2);
    ASSERT_EQ(requests.size(), 1U);
    EXPECT_EQ(requests.front().previous, position(previous, 1));
    EXPECT_EQ(requests.front().entries.size(), 1U);
  }
}

TEST(Pipeline, StopsWhenMessageWindowIsFullUntilAnswerArrives) {
  Server server(Start{.options = {.window_messages = 2}});
  make_established_leader(server);
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(server.propose());
  EXPECT_EQ(server.take<AppendEntries>(2).size(), 2U);
  server.hear(2, Term(1), accepted(2));
  const auto requests = server.take<AppendEntries>(2);
  ASSERT_EQ(requests.size(), 1U);
  EXPECT_EQ(requests.front().entries.size(), 2U);  // entries 4 and 5
}

TEST(Pipeline, StopsWhenByteWindowIsFull) {
  Server server(Start{.options = {.window_bytes = 1'000}});
  make_established_leader(server);
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(server.propose(std::string(600, 'x')));
  EXPECT_EQ(server.take<AppendEntries>(2).size(), 2U);
}

TEST(Pipeline, SendsHeartbeatsWhileWindowIsFull) {
  Server server(Start{.options = {.window_messages = 1}});
  make_established_leader(server);
  EXPECT_TRUE(server.propose());
  EXPECT_TRUE(server.propose());
  server.take_sent();
  server.wait(Options{}.heartbeat_interval);
  const auto heartbeats = server.take<AppendEntries>(2);
  ASSERT_EQ(heartbeats.size(), 1U);
  EXPECT_TRUE(heartbeats.front().entries.empty());
}

TEST(Pipeline, MessageCarriesEntriesUpToSizeLimitButAtLeastOne) {
  Server server(Start{.options = {.append_bytes = 1'000}});
  make_established_leader(server);
  server.step([](Raft& raft) {
    for (const std::size_t size : {300U, 300U, 5'000U, 300U}) {
      EXPECT_TRUE(raft.propose(Bytes::copy_of(std::string(size, 'x'))));
    }
  });
  std::vector<std::size_t> counts;
  for (const AppendEntries& request : server.take<AppendEntries>(2)) {
    counts.push_back(request.entries.size());
  }
  EXPECT_EQ(counts, (std::vector<std::size_t>{2, 1, 1}));
}

TEST(Pipeline, ResendsUnacknowledgedEntriesToUnreachableFollower) {
  Server server(Start{});
  make_established_leader(server);
  EXPECT_TRUE(server.propose());
  EXPECT_TRUE(server.propose());
  server.take_sent();
  server.step([](Raft& raft) { raft.peer_unreachable(id_of(2)); });
  const auto requests = server.take<AppendEntries>(2);
  ASSERT_EQ(requests.size(), 1U);
  EXPECT_EQ(requests.front().previous, position(1, 1));
  EXPECT_EQ(requests.front().entries.size(), 2U);
  EXPECT_TRUE(server.take<AppendEntries>(3).empty());
}

// The follower has not answered yet, so its match index is zero. The leader must not send the whole
// log because of that.
TEST(Pipeline, RepeatsProbeOfUnreachableFollowerAtSameIndex) {
  Server server(with_log({1, 1, 1}));
  make_leader(server);
  server.take_sent();
  server.step([](Raft& raft) { raft.peer_unreachable(id_of(2)); });
  const auto requests = server.take<AppendEntries>(2);
  ASSERT_EQ(requests.size(), 1U);
  EXPECT_EQ(requests.front().previous, position(3, 1));
}

// --- Repairing followers' logs -----------------------------------------------------------------

TEST(LogRepair, ContinuesAfterHintOfRejection) {
  Server server(with_log({1, 1, 1, 1}));
  make_leader(server);
  server.take_sent();
  server.hear(2, Term(2), rejected(4, position(1, 1)));
  EXPECT_EQ(server.take<AppendEntries>(2).front().previous, position(1, 1));
}

TEST(LogRepair, SkipsWholeTermThatFollowerCannotHave) {
  // The follower's log ends at index 6 with term 1, so it has no entries of term 2.
  Server server(with_log({1, 1, 2, 2, 2, 2, 2}));
  make_leader(server);
  server.take_sent();
  server.hear(2, Term(3), rejected(7, position(6, 1)));
  EXPECT_EQ(server.take<AppendEntries>(2).front().previous, position(2, 1));
}

TEST(LogRepair, IgnoresRejectionOfAcknowledgedEntries) {
  Server server(with_log({1, 1, 1}));
  make_established_leader(server);
  server.hear(2, Term(2), rejected(3, position(1, 1)));
  EXPECT_TRUE(server.progress(2).replicating());
  EXPECT_EQ(server.progress(2).next, Index(5));
  EXPECT_TRUE(server.take<AppendEntries>(2).empty());
}

TEST(LogRepair, IgnoresDuplicateRejection) {
  Server server(with_log({1, 1, 1, 1}));
  make_leader(server);
  server.hear(2, Term(2), rejected(4, position(1, 1)));
  server.take_sent();
  server.hear(2, Term(2), rejected(4, position(1, 1)));
  EXPECT_TRUE(server.take<AppendEntries>(2).empty());
}

TEST(LogRepair, ResendsLostEntriesAfterNextHeartbeat) {
  Cluster cluster(3);
  cluster.elect(1);
  cluster.cut_off(2);
  EXPECT_TRUE(cluster[1].propose());
  cluster.settle();
  cluster.reconnect(2);
  cluster.heartbeat(1);
  EXPECT_EQ(cluster[2].log(), cluster[1].log());
}

// Figure 3.6 of the dissertation: followers that lack entries, have too many, or both.
TEST(LogRepair, MakesFollowersLogEqualToLeaders) {
  const Terms leader = {1, 1, 1, 4, 4, 5, 5, 6, 6, 6};
  for (const Terms& follower :
       {Terms{1, 1, 1, 4, 4, 5, 5, 6, 6}, Terms{1, 1, 1, 4}, Terms{1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6},
        Terms{1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7}, Terms{1, 1, 1, 4, 4, 4, 4},
        Terms{1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3}, Terms{}}) {
    Server sender(Start{.log_terms = leader, .term = Term(7)});
    Server receiver(Start{.self = 2, .log_terms = follower, .term = Term(7)});
    make_leader(sender);
    for (bool moved = true; moved;) {
      moved = false;
      for (const Message& message : sender.take_sent()) {
        if (message.to.id != id_of(2)) continue;
        receiver.hear(message);
        moved = true;
      }
      receiver.complete_writes();
      for (const Message& message : receiver.take_sent()) sender.hear(message);
    }
    EXPECT_EQ(receiver.log(), sender.log());
  }
}

// --- Acknowledgements --------------------------------------------------------------------------

TEST(Acknowledgement, FromEarlierBootIsIgnored) {
  Server server(Start{});
  make_established_leader(server);
  EXPECT_TRUE(server.propose());
  server.hear(2, Term(1), accepted(1), Boot(2));
  server.hear(2, Term(1), accepted(2), Boot(1));
  EXPECT_EQ(server.progress(2).match, Index(1));
}

TEST(Acknowledgement, FromNewBootReplacesEarlierOnes) {
  Server server(Start{});
  make_established_leader(server);
  EXPECT_TRUE(server.propose());
  server.hear(2, Term(1), accepted(2), Boot(1));
  server.hear(2, Term(1), accepted(0), Boot(2));
  EXPECT_EQ(server.progress(2).match, Index(0));
}

TEST(Acknowledgement, FromOtherIncarnationIsIgnored) {
  Server server(Start{});
  make_established_leader(server);
  EXPECT_TRUE(server.propose());
  Message message = server.message(2, Term(1), accepted(2));
  message.from.incarnation = Incarnation(9);
  server.hear(message);
  EXPECT_EQ(server.progress(2).match, Index(1));
}

TEST(Acknowledgement, BeyondEndOfLeadersLogIsIgnored) {
  Server server(Start{});
  make_established_leader(server);
  server.hear(2, Term(1), accepted(9));
  EXPECT_EQ(server.progress(2).match, Index(1));
}

TEST(Acknowledgement, FromEarlierTermIsIgnored) {
  Server server(with_log({1, 1}));
  make_leader(server);
  server.hear(2, Term(1), accepted(2));
  EXPECT_EQ(server.progress(2).match, Index(0));
}

TEST(Acknowledgement, NeverDecreasesMatchIndex) {
  Server server(Start{});
  make_established_leader(server);
  EXPECT_TRUE(server.propose());
  EXPECT_TRUE(server.propose());
  server.hear(2, Term(1), accepted(3));
  server.hear(2, Term(1), accepted(2));
  EXPECT_EQ(server.progress(2).match, Index(3));
}

}  // namespace
}  // namespace anchor::raft::leader_test
