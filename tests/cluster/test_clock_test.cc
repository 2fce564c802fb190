#include <gtest/gtest.h>

#include <chrono>

#include "tests/cluster/harness/test_cluster.h"

// The clock that gives the other tests a leader that stays.
namespace anchor::cluster::test_clock_test {
namespace {

TEST(TestClock, KeepsLeaderWhileThreadIsBusyAndWhileItSkips) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Node& leader = cluster.leader();
  const auto term = leader.status().value().at("term");
  // This thread stands in for a leader that waits for a core, longer than any election timeout.
  leader.pause();
  const auto end = std::chrono::steady_clock::now() + 700ms;
  while (std::chrono::steady_clock::now() < end) {
  }
  leader.resume();
  test_clock::pass(5s);
  EXPECT_EQ(cluster.leader().status().value().at("term"), term);
}

}  // namespace
}  // namespace anchor::cluster::test_clock_test
