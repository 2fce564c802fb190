#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/cluster/harness/load.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"
#include "tests/core/base/sample_values.h"

namespace anchor::cluster::crash_test {
namespace {

void expect_what_was_told(const Cluster& cluster, const Load& load) {
  ASSERT_EQ(load.surprises(), std::vector<std::string>());
  for (const auto& node : cluster.nodes()) {
    ASSERT_NO_FATAL_FAILURE(expect_what_was_told(*node, load));
  }
  EXPECT_TRUE(cluster.wait_until_equal());
}

TEST(Crash, AcknowledgedWritesSurviveKillingLeaderAndThenAllServers) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Load load(cluster);
  ASSERT_TRUE(load.wait_for_acknowledged(200));
  Node& killed = cluster.leader();
  killed.kill();
  ASSERT_TRUE(load.wait_for_acknowledged(200)) << "no writes succeed without " << killed.id();
  killed.start();
  ASSERT_TRUE(load.wait_for_acknowledged(200));
  for (const auto& node : cluster.nodes()) node->kill();
  load.stop();

  for (const auto& node : cluster.nodes()) node->start();
  ASSERT_TRUE(cluster.wait_until_ready());
  expect_what_was_told(cluster, load);
}

// The level rises under load. The large values fill the write-ahead files, so that the kills come
// before, during and after moves to the database.
TEST(Crash, AcknowledgedWritesSurviveKillingAllServersAfterRaise) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start(kAtLowestLevel));
  Load load(cluster);
  raise_feature_level(cluster.leader(), 8);
  for (const int large_values : {0, 2, 7}) {
    ASSERT_TRUE(load.wait_for_acknowledged(100));
    for (int i = 0; i < large_values; ++i)
      static_cast<void>(cluster[0].put("/kv/large", random_value(1 << 20)));
    for (const auto& node : cluster.nodes()) node->kill();
    for (const auto& node : cluster.nodes()) node->start();
    ASSERT_TRUE(cluster.wait_until_ready());
  }
  load.stop();
  expect_what_was_told(cluster, load);
}

// Stops and restarts one server after another while clients write.
void restart_all_under_load(void (*stop)(Node&)) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Load load(cluster);
  for (const auto& node : cluster.nodes()) {
    ASSERT_TRUE(load.wait_for_acknowledged(50));
    stop(*node);
    ASSERT_TRUE(load.wait_for_acknowledged(50));
    node->start();
    ASSERT_TRUE(cluster.wait_until_ready());
  }
  load.stop();
  expect_what_was_told(cluster, load);
}

TEST(Crash, KillingEveryServerInTurnLosesNothing) {
  restart_all_under_load([](Node& node) { node.kill(); });
}

TEST(Crash, RestartingEveryServerInTurnLosesNothing) {
  restart_all_under_load([](Node& node) { EXPECT_EQ(node.terminate(), Ended{.exit_code = 0}); });
}

}  // namespace
}  // namespace anchor::cluster::crash_test
