#include "io/serving/connection_turns.h"

#include <gtest/gtest.h>

namespace anchor::io::connection_turns_test {
namespace {

TEST(ConnectionTurns, TimeBeginsWithFirstConnectionAfterPause) {
  ConnectionTurns turns(10ms, 1000);
  EXPECT_TRUE(turns.has_time(Instant(1s)));
  EXPECT_TRUE(turns.has_time(Instant(1009ms)));
  EXPECT_FALSE(turns.has_time(Instant(1010ms)));
  turns.pause();
  EXPECT_TRUE(turns.has_time(Instant(1010ms)));
}

TEST(ConnectionTurns, RoundEndsAfterItsTimeOrItsBytes) {
  ConnectionTurns turns(10ms, 1000);
  for (std::uint64_t connection = 0; connection < 100; ++connection)
    turns.wait({1, connection}, {});
  const auto slices_of = [&](Duration time, std::size_t bytes) {
    int count = 0;
    for (turns.begin_round({}, {}); turns.begin_slice();) {
      ++count;
      turns.end_slice(Instant(count * time), count * time, bytes);
    }
    return count;
  };
  EXPECT_EQ(slices_of(3ms, 0), 4);
  EXPECT_EQ(slices_of(1us, 100), 10);
  EXPECT_EQ(slices_of(1s, 5000), 1);
  turns.wait({2, 0}, {});
  EXPECT_EQ(slices_of(1ms, 0), 11);
  EXPECT_EQ(slices_of(1ms, 0), 3) << "two clients compete";
  EXPECT_TRUE(turns.has_time(Instant(2s)));
  EXPECT_FALSE(turns.has_time(Instant(2001ms))) << "those that wait come first";
}

TEST(ConnectionTurns, CostlyRequestsOnNewConnectionsGetOnlyTheirClientsShare) {
  ConnectionTurns turns(100ms, 1000);
  for (std::uint64_t connection = 1; connection < 1000; ++connection)
    turns.wait({1, connection}, {});
  turns.wait({2, 0}, {});
  Duration used{};
  Duration quiet{};
  for (turns.begin_round({}, {}); const auto connection = turns.begin_slice();) {
    used += *connection == 0 ? 100us : 2000us;
    const Duration took = turns.end_slice(Instant(used), used, 0);
    if (*connection != 0) continue;
    quiet += took;
    turns.wait({2, 0}, took);
  }
  EXPECT_GT(quiet, 45ms);
  EXPECT_LT(quiet, 55ms);
}

TEST(ConnectionTurns, NewConnectionsDoNotStarveOlderOneOfTheirClient) {
  ConnectionTurns turns(60s, 1000);
  turns.wait({1, 0}, 200us);
  std::uint64_t opened = 0;
  while (opened < 1000) turns.wait({1, ++opened}, {});
  Duration used{};
  for (turns.begin_round({}, {}); opened < 5000 && turns.begin_slice() != 0;
       turns.wait({1, ++opened}, {})) {
    used += 100us;
    turns.end_slice(Instant(used), used, 0);
  }
  EXPECT_LT(opened, 5000U);
}

TEST(ConnectionTurns, HandshakesOfAllAddressesGetHalfOfRound) {
  for (const std::uint64_t connected : {1, 500}) {
    ConnectionTurns turns(100ms, 1000);
    for (std::uint64_t id = 1000; id < 4000; ++id) turns.wait_for_handshake({id, id}, false, {});
    for (std::uint64_t id = 0; id < connected; ++id) turns.wait({id, id}, 100us);
    Duration used{};
    Duration handshakes{};
    for (turns.begin_round({}, {}); const auto id = turns.begin_slice();) {
      used += *id < connected ? 100us : 2000us;
      const Duration took = turns.end_slice(Instant(used), used, 0);
      if (*id < connected) turns.wait({*id, *id}, took);
      if (*id >= connected) handshakes += took;
    }
    EXPECT_GT(handshakes, 45ms);
    EXPECT_LT(handshakes, 55ms);
  }
}

TEST(ConnectionTurns, HandshakesOfOneAddressDoNotDelayAnother) {
  ConnectionTurns turns(100ms, 1000);
  for (std::uint64_t id = 1; id < 1000; ++id) turns.wait_for_handshake({1, id}, false, {});
  turns.wait_for_handshake({2, 0}, false, {});
  turns.begin_round({}, {});
  EXPECT_EQ(turns.begin_slice(), 1U);
  turns.end_slice(Instant(1ms), 1ms, 0);
  EXPECT_EQ(turns.begin_slice(), 0U);
}

TEST(HandshakeQueue, ServesBegunThenNewThenLateHandshakes) {
  HandshakeQueue queue;
  queue.push({1, 1}, false, Instant(1s));
  queue.push({2, 2}, false, Instant(3s));
  queue.push({3, 3}, true, Instant(3s));
  for (const std::uint64_t expected : {3, 2, 1})
    EXPECT_EQ(queue.pop(Instant(3s)).connection, expected);
  EXPECT_TRUE(queue.empty());
}

TEST(HandshakeQueue, OneAddressHoldsUpNoKindOfHandshakeOfAnother) {
  for (const bool floods_begun : {false, true}) {
    HandshakeQueue queue;
    queue.push({2, 0}, false, Instant(1s));
    for (std::uint64_t id = 10; id < 1000; ++id) queue.push({1, id}, floods_begun, Instant(3s));
    queue.push({1, 9}, false, Instant(3s));
    queue.push({3, 1}, false, Instant(3s));
    queue.push({4, 2}, true, Instant(3s));
    int others = 0;
    for (int step = 0; step < 20; ++step) others += queue.pop(Instant(3s)).client != 1 ? 1 : 0;
    EXPECT_EQ(others, 3);
  }
}

Duration cost_of_slice(Duration elapsed, Duration processor_time) {
  ConnectionTurns turns(10ms, 1000);
  turns.wait({1, 0}, {});
  turns.begin_round(Instant(7s), 3s);
  turns.begin_slice();
  return turns.end_slice(Instant(7s) + elapsed, 3s + processor_time, 0);
}

TEST(ConnectionTurns, PauseOfThreadCostsNothing) {
  EXPECT_EQ(cost_of_slice(100ms, 30us), 30us);
}

TEST(ConnectionTurns, CostIsElapsedTimeIfProcessorTimeComesInTicks) {
  EXPECT_EQ(cost_of_slice(30us, 0ms), 30us);
  EXPECT_EQ(cost_of_slice(30us, 10ms), 30us);
}

}  // namespace
}  // namespace anchor::io::connection_turns_test
