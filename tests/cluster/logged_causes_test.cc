#include <gtest/gtest.h>

#include <sstream>
#include <string>

#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster::logged_causes_test {
namespace {

TEST(LoggedCauses, PausedLeaderNamesItsStandstill) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Node& paused = cluster.leader();
  paused.pause();
  test_clock::pass(2s);
  ASSERT_NE(cluster.leader().id(), paused.id());
  paused.resume();
  EXPECT_TRUE(paused.logs(R"("event":"standstill")")) << paused.output();
  EXPECT_TRUE(paused.logs(R"("event":"leadership_lost","standstill_ms")")) << paused.output();
}

TEST(LoggedCauses, SlowSyncHasAnEvent) {
  const FastForward fast;
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  cluster[0].disk().delay_syncs(1500ms);
  EXPECT_TRUE(eventually([&] {
    return cluster[0].put("/kv/a", "1") && cluster[0].output().contains(R"("event":"slow_disk")");
  }));
}

bool warns_of_connection(const Node& node) {
  std::istringstream output(node.output());
  for (std::string line; std::getline(output, line);) {
    if (line.contains(R"("level":"warn")") && line.contains("connection to")) return true;
  }
  return false;
}

TEST(LoggedCauses, RestartedPeerCausesNoWarning) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  for (const auto& node : cluster.nodes()) {
    ASSERT_TRUE(node->terminate());
    node->start();
    ASSERT_TRUE(cluster.wait_until_ready());
  }
  for (const auto& node : cluster.nodes())
    EXPECT_FALSE(warns_of_connection(*node)) << node->output();
}

}  // namespace
}  // namespace anchor::cluster::logged_causes_test
