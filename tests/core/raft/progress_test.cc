#include "core/raft/types/progress.h"

#include <gtest/gtest.h>

namespace anchor::raft::progress_test {
namespace {

constexpr Options kOptions{.window_messages = 3, .window_bytes = 100};
constexpr Instant kNow{};

TEST(Window, ClosesAtMessageLimit) {
  Replicate window;
  window.sent(Index(1), 1, kNow);
  window.sent(Index(2), 1, kNow);
  EXPECT_TRUE(window.window_open(kOptions));
  window.sent(Index(3), 1, kNow);
  EXPECT_FALSE(window.window_open(kOptions));
}

TEST(Window, ClosesAtByteLimit) {
  Replicate window;
  window.sent(Index(1), 99, kNow);
  EXPECT_TRUE(window.window_open(kOptions));
  window.sent(Index(2), 500, kNow);
  EXPECT_FALSE(window.window_open(kOptions));
}

TEST(Window, AcknowledgementFreesMessagesUpToItsIndex) {
  Replicate window;
  window.sent(Index(2), 40, kNow);
  window.sent(Index(4), 40, kNow);
  window.sent(Index(6), 40, kNow);
  window.acknowledged(Index(5));
  EXPECT_EQ(window.in_flight.size(), 1U);
  EXPECT_EQ(window.bytes_in_flight, 40U);
  EXPECT_TRUE(window.window_open(kOptions));
}

// If a message is lost, the follower rejects all later ones in the window, and they must be sent
// again. A small window limits how much that is.
TEST(Window, StartsSmallAndGrowsWithAcknowledgements) {
  constexpr Options kLarge{.window_messages = 100};
  Replicate window;
  std::uint64_t last = 0;
  const auto fill = [&] {
    while (window.window_open(kLarge)) window.sent(Index(++last), 1, kNow);
    return window.in_flight.size();
  };
  EXPECT_EQ(fill(), 4U);
  window.acknowledged(Index(3));
  EXPECT_EQ(fill(), 7U);
  window.acknowledged(Index(last));
  EXPECT_EQ(fill(), 14U);
  for (int trip = 0; trip < 10; ++trip) {
    window.acknowledged(Index(last));
    fill();
  }
  EXPECT_EQ(fill(), 100U);
}

TEST(Window, OldAcknowledgementFreesNothing) {
  Replicate window;
  window.sent(Index(5), 40, kNow);
  window.acknowledged(Index(4));
  EXPECT_EQ(window.bytes_in_flight, 40U);
}

class ProgressOf : public testing::Test {
 protected:
  Progress follower;
};

TEST_F(ProgressOf, NewFollowerStartsWithProbe) {
  EXPECT_FALSE(follower.replicating());
}

TEST_F(ProgressOf, ProbedFollowerHasNothingInFlight) {
  follower.match = Index(2);
  follower.next = Index(9);
  follower.state.emplace<Replicate>().sent(Index(8), 10, kNow);
  follower.probe_from(Index(5));
  EXPECT_FALSE(follower.replicating());
  EXPECT_EQ(follower.next, Index(5));
}

TEST_F(ProgressOf, FollowerIsNeverProbedAtAcknowledgedEntries) {
  follower.match = Index(4);
  follower.next = Index(9);
  follower.probe_from(Index(2));
  EXPECT_EQ(follower.next, Index(5));
}

}  // namespace
}  // namespace anchor::raft::progress_test
