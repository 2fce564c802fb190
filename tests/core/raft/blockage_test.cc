#include "core/raft/blockage.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <variant>

#include "tests/core/raft/members.h"

// Paths that carry heartbeats and votes, but no large messages.
namespace anchor::raft::blockage_test {
namespace {

constexpr Options kPinging{.ping_interval = 1s};
constexpr Duration kStep = 50ms;
// Enough for a leader to ask its followers, and to decide.
constexpr Duration kDecision = 3100ms;

// Both followers answer all small messages for this time, and answer pings with `pong`.
void pass_with(Server& server, Duration time, Pong pong = {}) {
  for (Duration passed{}; passed < time; passed += kStep) {
    server.wait(kStep);
    server.complete_writes();
    for (const int number : {2, 3}) {
      if (server.leads()) acknowledge(server, number);
      for (const Ping& ping : server.take<Ping>(number)) {
        pong.echo = ping.sent;
        server.hear(number, Term(), pong);
      }
    }
  }
}

Server settled_leader() {
  Server leader(Start{.options = kPinging});
  make_established_leader(leader);
  pass_with(leader, 6s);
  leader.take<RequestVote>();
  return leader;
}

void time_out(Server& server, std::initializer_list<int> peers) {
  for (const int peer : peers) server.step([&](Raft& raft) { raft.peer_timed_out(id_of(peer)); });
}

TEST(Blockage, LeaderStepsDownIfItsDataReachesNoQuorum) {
  Server leader = settled_leader();
  time_out(leader, {2});
  pass_with(leader, kDecision);
  ASSERT_TRUE(leader.leads());
  time_out(leader, {3});
  pass_with(leader, kDecision);
  EXPECT_FALSE(leader.leads());
  EXPECT_TRUE(leader.fitness().rests);
}

TEST(Blockage, LeaderStepsDownIfFollowersSayThatTheirDataDoesNotReachIt) {
  Server leader = settled_leader();
  pass_with(leader, 2s + kDecision, {.blocked_for = BlockedPaths::kLasts - 1s});
  EXPECT_FALSE(leader.leads());
}

TEST(Blockage, OldFindingsDeposeNoLeader) {
  Server leader = settled_leader();
  pass_with(leader, 2s + kDecision, {.blocked_for = 5s});
  EXPECT_TRUE(leader.leads());
}

TEST(Blockage, LeaderStaysIfNoOtherVoterReachesQuorum) {
  Server leader = settled_leader();
  const Pong equally_blocked{.fitness = {.distance = Fitness::kLongest}};
  time_out(leader, {2, 3});
  // The followers learn of the finding with their next pings.
  pass_with(leader, 1s);
  pass_with(leader, 10s, equally_blocked);
  EXPECT_TRUE(leader.leads());
}

TEST(Blockage, AnswersToPingsTellOnlyOwnFindings) {
  Server leader = settled_leader();
  time_out(leader, {2});
  leader.hear(3, Term(), Pong{.blocked_for = 5s});
  for (const int number : {2, 3}) leader.hear(number, Term(), Ping{});
  EXPECT_EQ(leader.take<Pong>(2).at(0).blocked_for, BlockedPaths::kLasts);
  EXPECT_EQ(leader.take<Pong>(3).at(0).blocked_for, 0s);
}

TEST(Blockage, ReplacedLeaderVotesImmediatelyAndCampaignsLater) {
  Server server = settled_leader();
  time_out(server, {2, 3});
  pass_with(server, kDecision + 1500ms);
  ASSERT_FALSE(server.leads());
  EXPECT_TRUE(server.take<RequestVote>().empty());
  server.hear(2, server.term(),
              RequestVote{.campaign_term = server.term().next(),
                          .pre_vote = true,
                          .last = server.raft().log().last()});
  EXPECT_TRUE(server.take<VoteReply>(2).at(0).granted);
  pass_with(server, 2s);
  EXPECT_FALSE(server.take<RequestVote>().empty());
}

TEST(Blockage, RepeatedReplacementsBackOff) {
  Server server = settled_leader();
  const Pong blocked{.blocked_for = BlockedPaths::kLasts};
  const auto until_replaced = [&] {
    while (server.leads()) pass_with(server, kStep, blocked);
    return server.now();
  };
  Instant replaced = until_replaced();
  for (const Duration pause : {10s, 20s, 40s}) {
    while (!std::holds_alternative<Candidate>(server.raft().role()))
      pass_with(server, kStep, blocked);
    const Term next = server.term().next();
    server.hear(2, server.term(), VoteReply{next, /*pre_vote=*/true, /*granted=*/true});
    server.complete_writes();
    server.hear(2, next, VoteReply{next, /*pre_vote=*/false, /*granted=*/true});
    ASSERT_TRUE(server.leads());
    const Instant again = until_replaced();
    EXPECT_GE(again - replaced, pause);
    EXPECT_LE(again - replaced, pause + kDecision);
    replaced = again;
  }
}

TEST(BlockedPaths, TimeoutCountsOnlyIfPeerWasHeardMeanwhile) {
  const ServerId peer = id_of(2);
  const auto is_blocked_after = [&](std::initializer_list<Duration> heard) {
    BlockedPaths paths;
    for (const Duration time : heard) paths.heard(peer, Instant(time));
    paths.timed_out(peer, Instant(10s));
    return paths.is_blocked(peer, Instant(10s));
  };
  EXPECT_TRUE(is_blocked_after({5s, 7s, 9s}));
  EXPECT_FALSE(is_blocked_after({}));
  EXPECT_FALSE(is_blocked_after({1s, 3s, 5s})) << "the link is cut";
  EXPECT_FALSE(is_blocked_after({1s, 3s, 5s, 9s})) << "the link has just returned";
}

}  // namespace
}  // namespace anchor::raft::blockage_test
