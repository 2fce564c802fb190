#include "io/meters/recent_durations.h"

#include <gtest/gtest.h>

namespace anchor::io::recent_durations_test {
namespace {

TEST(RecentDurations, AreInitiallyZero) {
  const RecentDurations none;
  EXPECT_EQ(none.count(), 0U);
  EXPECT_EQ(none.p50(), Duration());
  EXPECT_EQ(none.p99(), Duration());
}

TEST(RecentDurations, HaveSameQuantilesInAnyOrder) {
  RecentDurations durations;
  for (int i = 100; i >= 1; --i) durations.add(Duration(i));
  EXPECT_EQ(durations.p50(), 50us);
  EXPECT_EQ(durations.p99(), 99us);
}

TEST(RecentDurations, ForgetOldDurationsButCountThem) {
  RecentDurations durations;
  durations.add(1s);
  for (int i = 0; i < 1000; ++i) durations.add(1us);
  EXPECT_EQ(durations.count(), 1001U);
  EXPECT_EQ(durations.p99(), 1us);
}

}  // namespace
}  // namespace anchor::io::recent_durations_test
