#include "core/replica/policy/placement.h"

#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "tests/core/raft/members.h"

// When a leader hands over of its own accord.
namespace anchor::raft::placement_test {
namespace {

constexpr Options kPinging{.ping_interval = 1s};

struct Conditions {
  Fitness second{};
  Fitness third{};
  // The leader takes a step only this often.
  Duration step = 10ms;
};

Server make_pinging_leader(const Options& options = kPinging) {
  Server leader(Start{.options = options});
  make_established_leader(leader);
  return leader;
}

// Returns the server that the leader asks to campaign within this time.
std::optional<int> successor_within(Server& leader, Duration time, const Conditions& conditions) {
  for (const Instant end = leader.now() + time; leader.now() < end;) {
    leader.wait(conditions.step);
    leader.complete_writes();
    for (const int number : {2, 3}) {
      if (!leader.take<TimeoutNow>(number).empty()) return number;
      acknowledge(leader, number);
      for (const Ping& ping : leader.take<Ping>(number)) {
        leader.hear(number, leader.term(),
                    Pong{ping.sent, number == 2 ? conditions.second : conditions.third});
      }
    }
    leader.take<AppendEntries>();
    leader.take<Heartbeat>();
  }
  return std::nullopt;
}

TEST(Placement, LeaderStaysAmongEquals) {
  Server leader = make_pinging_leader();
  EXPECT_FALSE(successor_within(leader, 60s, {}));
}

TEST(Placement, OnlyFreshFindingOfBlockedPathMovesLeadership) {
  Server leader = make_pinging_leader();
  const Conditions conditions{.second = {.unreached = 1}};
  const auto successor_after_finding = [&](Duration time) {
    leader.step([](Raft& raft) { raft.peer_timed_out(id_of(2)); });
    return successor_within(leader, time, conditions);
  };
  ASSERT_FALSE(successor_within(leader, 6s, conditions));
  ASSERT_FALSE(successor_after_finding(10s));
  // The leader's patience ends while the second finding lasts, but the path may be repaired.
  ASSERT_FALSE(successor_after_finding(14s));
  EXPECT_EQ(successor_after_finding(2s), 3);
}

TEST(Placement, SuccessorThatKeepsUpOutranksPriority) {
  Server leader = make_pinging_leader();
  leader.hear(2, Term(), Pong{.fitness = {.priority = 1}});
  ASSERT_EQ(Placement::best_successor(leader.raft())->peer, peer_of(2));
  // The window of the second server fills, so that committed entries wait to be sent to it.
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(leader.propose());
  acknowledge_all(leader, {3});
  EXPECT_EQ(leader.transfer(), id_of(3));
}

TEST(Placement, PriorityOutranksDistance) {
  Server leader = make_pinging_leader();
  const Conditions conditions{{.priority = 1}, {.priority = 2, .distance = 200ms}};
  EXPECT_FALSE(successor_within(leader, 10s, conditions));
  EXPECT_EQ(successor_within(leader, 30s, conditions), 3);
}

TEST(Placement, FitnessOutranksPriority) {
  for (const Fitness& unfit :
       {Fitness{.priority = 9, .lag = 50ms}, Fitness{.priority = 9, .sync_time = 500ms},
        Fitness{.priority = 9, .distance = Fitness::kLongest},
        Fitness{.priority = 9, .rests = true}, Fitness{.priority = 9, .unreached = 1}}) {
    Server leader = make_pinging_leader();
    EXPECT_EQ(successor_within(leader, 40s, {{.priority = 1}, unfit}), 2);
  }
}

TEST(Placement, StarvedLeaderYieldsToLowerPriorityAndRests) {
  Server leader = make_pinging_leader({.ping_interval = 1s, .leader_priority = 5});
  ASSERT_TRUE(successor_within(leader, 60s, {.step = 100ms}));
  EXPECT_EQ(leader.placement().rest().until, leader.now() + std::chrono::minutes(10));
  EXPECT_EQ(leader.placement().rest().next(leader.now()), std::chrono::minutes(20));
}

TEST(Placement, RestsDoubleUnlessTheLastOneEndedOverADayAgo) {
  Rest rest = Placement::kRests;
  rest.begin(Instant());
  rest.begin(rest.until + std::chrono::hours(24));
  EXPECT_EQ(rest.last, std::chrono::minutes(20));
  rest.begin(rest.until + std::chrono::hours(25));
  EXPECT_EQ(rest.last, std::chrono::minutes(10));
  for (int rests = 0; rests < 16; ++rests) rest.begin(rest.until);
  EXPECT_EQ(rest.last, std::chrono::minutes(10 << 16));
}

TEST(Placement, StarvedLeaderPassesOverPriorityThatIsNotClearlyBetter) {
  Server leader = make_pinging_leader({.ping_interval = 1s, .leader_priority = 9});
  EXPECT_EQ(successor_within(leader, 60s, {.second = {.priority = 5, .lag = 14ms}, .step = 45ms}),
            3);
}

TEST(Placement, SlightlyLateLeaderYieldsToPriorityWithoutRest) {
  Server leader = make_pinging_leader();
  ASSERT_EQ(successor_within(leader, 60s, {.second = {.priority = 1}, .step = 23ms}), 2);
  const State& state = leader.raft().state();
  ASSERT_GT(state.measurements.lag(), Measurements::kStarvedLag / 2);
  ASSERT_LT(state.measurements.lag(), Measurements::kStarvedLag);
  EXPECT_LT(leader.placement().rest().until, leader.now());
}

TEST(Placement, StarvedLeaderStaysIfOthersAreStarvedToo) {
  Server leader = make_pinging_leader();
  EXPECT_FALSE(successor_within(leader, 60s, {{.lag = 40ms}, {.lag = 40ms}, 100ms}));
}

TEST(Placement, MovesForSpeedCanBeSwitchedOff) {
  Server leader = make_pinging_leader({.ping_interval = 1s, .moves_for_speed = false});
  EXPECT_FALSE(successor_within(leader, 60s, {.step = 100ms}));
  EXPECT_EQ(successor_within(leader, 40s, {{.priority = 1}}), 2);
}

TEST(Placement, AttemptsThatFailBecomeRare) {
  Server leader = make_pinging_leader();
  const Conditions conditions{{.priority = 1}};
  for (int attempt = 0; attempt < 3; ++attempt)
    ASSERT_EQ(successor_within(leader, 100s, conditions), 2);
  EXPECT_FALSE(successor_within(leader, 120s, conditions));
}

// Returns whether a leader hands over whose answers take 100 ms while it has 200 kB in flight, and
// `idle_round_trip` otherwise. Its links were short at first.
bool busy_leader_moves(Duration idle_round_trip) {
  Server leader = make_pinging_leader();
  const Instant change = leader.now() + 2s;
  const std::string value(20'000, 'v');
  std::deque<std::pair<Instant, AppendAccepted>> answers;
  for (const Instant end = leader.now() + 30s; leader.now() < end; leader.wait(10ms)) {
    Duration round_trip{};
    if (leader.now() >= change) round_trip = leader.propose(value) ? 100ms : idle_round_trip;
    leader.complete_writes();
    for (const AppendEntries& sent : leader.take<AppendEntries>(2)) {
      answers.emplace_back(leader.now() + round_trip,
                           AppendAccepted{sent.previous.index + sent.entries.size(), sent.round});
    }
    for (; !answers.empty() && answers.front().first <= leader.now(); answers.pop_front()) {
      for (const int number : {2, 3}) leader.hear(number, leader.term(), answers.front().second);
    }
    for (const int number : {2, 3}) {
      for (const Ping& ping : leader.take<Ping>(number))
        leader.hear(number, leader.term(), Pong{ping.sent});
    }
    if (!leader.take<TimeoutNow>().empty()) return true;
    leader.take<AppendEntries>(3);
    leader.take<Heartbeat>();
  }
  EXPECT_TRUE(leader.placement().has_tried_successors());
  EXPECT_FALSE(leader.raft().paused());
  return false;
}

TEST(Placement, MeasurementTellsDistanceFromOwnQueue) {
  EXPECT_TRUE(busy_leader_moves(100ms));
  EXPECT_FALSE(busy_leader_moves(0ms));
}

TEST(Placement, VoterThatHasNeverAnsweredPingCountsAsUnreached) {
  Server leader = make_pinging_leader();
  EXPECT_EQ(leader.fitness().unreached, 0U);
  pass(leader, 6s, {2, 3});
  EXPECT_EQ(leader.fitness().unreached, 2U);
  leader.hear(2, leader.term(), Pong{});
  EXPECT_EQ(leader.fitness().unreached, 1U);
}

TEST(Placement, OperatorsChoiceLastsAnHour) {
  Server leader = make_pinging_leader();
  ASSERT_EQ(leader.transfer(1), id_of(1));
  const Conditions conditions{.second = {.priority = 1}, .step = 100ms};
  EXPECT_FALSE(successor_within(leader, Placement::kOperatorsChoiceLasts, conditions));
  EXPECT_EQ(successor_within(leader, 40s, conditions), 2);
}

TEST(Placement, OnlyNamedTargetCountsAsChosen) {
  for (const bool named : {false, true}) {
    Cluster cluster(3);
    cluster.elect(1);
    const ServerId target = cluster[1].transfer(named ? std::optional(2) : std::nullopt).value();
    cluster.settle();
    const Server& successor = cluster[target == id_of(2) ? 2 : 3];
    EXPECT_EQ(successor.placement().stays_until() > successor.now(), named);
    EXPECT_EQ(cluster[1].placement().rest().until > cluster[1].now(), !named);
  }
}

}  // namespace
}  // namespace anchor::raft::placement_test
