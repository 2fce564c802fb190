#include "io/meters/duration_histogram.h"

#include <gtest/gtest.h>

#include <numeric>

namespace anchor::io::duration_histogram_test {
namespace {

TEST(DurationHistogram, BucketsIncludeTheirUpperBound) {
  DurationHistogram durations;
  durations.add(0us);
  durations.add(10us);
  durations.add(11us);
  durations.add(25us);
  EXPECT_EQ(durations.counts()[0], 2U);
  EXPECT_EQ(durations.counts()[1], 2U);
  EXPECT_EQ(durations.sum(), 46us);
}

TEST(DurationHistogram, CountsDurationsAboveAllBounds) {
  DurationHistogram durations;
  durations.add(10s);
  durations.add(10s + 1us);
  durations.add(1000s);
  const auto& counts = durations.counts();
  EXPECT_EQ(counts.back(), 2U);
  EXPECT_EQ(std::accumulate(counts.begin(), counts.end(), std::uint64_t{0}), 3U);
}

}  // namespace
}  // namespace anchor::io::duration_histogram_test
