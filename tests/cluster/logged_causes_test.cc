#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <string>
#include <vector>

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

// Returns the lines of the server's log that are JSON, from this position on.
std::vector<nlohmann::json> lines_of(const Node& node, std::size_t from = 0) {
  std::vector<nlohmann::json> lines;
  std::istringstream output(node.output().substr(from));
  for (std::string text; std::getline(output, text);) {
    if (auto line = nlohmann::json::parse(text, nullptr, false); line.is_object())
      lines.push_back(std::move(line));
  }
  return lines;
}

TEST(LoggedCauses, RequestWithoutQuorumWaitsForTheNetwork) {
  const FastForward fast;
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Node& leader = cluster.leader();
  for (Node* other : cluster.others(leader)) other->pause();
  EXPECT_GE(leader.put("/kv/a", "1")->status, 500);
  ASSERT_TRUE(leader.logs(R"("route":"/kv/{key}")")) << leader.output();
  for (const nlohmann::json& line : lines_of(leader)) {
    if (line.value("route", "") != "/kv/{key}") continue;
    EXPECT_GT(line.at("network_ms"), line.at("disk_ms")) << line;
  }
}

TEST(LoggedCauses, RestartedPeerCausesNoWarning) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  std::map<std::string, std::size_t> logged;
  for (const auto& node : cluster.nodes()) logged[node->id()] = node->output().rfind('\n');
  for (const auto& node : cluster.nodes()) {
    ASSERT_TRUE(node->terminate());
    node->start();
    ASSERT_TRUE(cluster.wait_until_ready());
  }
  // A busy machine causes these events by itself, and lets a handover time out.
  const std::set<std::string> delays{"standstill", "loop_busy", "slow_disk", "slow_request",
                                     "leadership_lost"};
  for (const auto& node : cluster.nodes()) {
    for (const nlohmann::json& line : lines_of(*node, logged[node->id()])) {
      if (delays.contains(line.value("event", ""))) continue;
      if (line.value("message", "").starts_with("cannot hand leadership over")) continue;
      EXPECT_NE(line.at("level"), "warn") << line;
    }
  }
}

}  // namespace
}  // namespace anchor::cluster::logged_causes_test
