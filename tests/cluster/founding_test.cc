#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <sstream>
#include <string>

#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"

namespace anchor::cluster::founding_test {
namespace {

TEST(ClusterBootstrap, ThreeEmptyServersFormOneCluster) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  std::set<std::string> cluster_ids;
  std::set<std::string> leaders;
  for (const auto& node : cluster.nodes()) {
    const auto status = node->status();
    ASSERT_TRUE(status);
    EXPECT_EQ(status->at("node_id"), node->id());
    EXPECT_EQ(status->at("peers").size(), 3u);
    cluster_ids.insert(status->at("cluster_id").get<std::string>());
    if (status->at("role") == "Leader") leaders.insert(node->id());
  }
  EXPECT_EQ(cluster_ids.size(), 1u);
  EXPECT_EQ(leaders, std::set{cluster.leader().id()});
}

nlohmann::json settings_of(const Node& node) {
  return expect_ok(node.client(), "PUT /settings", "{}");
}

TEST(ClusterBootstrap, FirstWriteFindsNewestFeatureLevel) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start({"--history-bytes", "1GiB"}));
  expect_ok(cluster.follower().client(), "POST /compact?revision=1");
  EXPECT_EQ(settings_of(cluster[0]).at("feature_level"), 8);
  EXPECT_EQ(settings_of(cluster[0]).at("history_revisions"), 600'000);
}

TEST(ClusterBootstrap, OneFounderLowersFeatureLevel) {
  Cluster cluster;
  for (const auto& node : cluster.nodes()) {
    std::vector<std::string> options = cluster.founding_options();
    options.insert(options.end(), {"--session-count", "7"});
    if (node->id() == "n3") options.insert(options.end(), {"--feature-level", "6"});
    node->start(options);
  }
  ASSERT_TRUE(cluster.wait_until_ready());
  const nlohmann::json settings = settings_of(cluster[0]);
  EXPECT_EQ(settings.at("feature_level"), 6);
  EXPECT_EQ(settings.at("compression"), 1);
  EXPECT_EQ(settings.at("session_count"), 7);
}

TEST(ClusterBootstrap, LowFeatureLevelCreatesNoClusterButJoinsOne) {
  Cluster cluster(2);
  std::vector<std::string> low = cluster.founding_options();
  low.insert(low.end(), {"--feature-level", "5"});
  cluster[1].start({"--feature-level", "5"});
  EXPECT_EQ(cluster[1].wait(), Ended{.exit_code = 2});
  EXPECT_TRUE(cluster[1].output().contains("without --feature-level")) << cluster[1].output();
  cluster[0].start(cluster.founding_options());
  cluster[1].start(low);
  EXPECT_EQ(cluster[1].wait(), Ended{.exit_code = 2});

  cluster[0].kill();
  cluster[0].start();
  ASSERT_TRUE(cluster.wait_until_ready());
  cluster[1].start(low);
  ASSERT_TRUE(cluster.wait_until_ready()) << cluster[1].output();
  EXPECT_TRUE(cluster[1].logs("--feature-level 5 is ignored"));
  EXPECT_EQ(settings_of(cluster[1]).at("feature_level"), 8);
}

TEST(ClusterBootstrap, ServerWithoutPeersFormsItsOwnCluster) {
  Cluster cluster(1);
  cluster[0].start();
  ASSERT_TRUE(cluster.wait_until_ready());
  EXPECT_EQ(cluster[0].put("/kv/a", "1")->status, 200);
  EXPECT_EQ(cluster[0].get("/kv/a")->body, "1");
}

TEST(ClusterBootstrap, WaitingServerIsLiveButNotReady) {
  Cluster cluster;
  Node& node = cluster[0];
  node.start(cluster.founding_options());
  ASSERT_TRUE(fast_forward_until([&] { return node.get("/livez").has_value(); }));
  EXPECT_EQ(node.get("/livez")->status, 200);
  EXPECT_EQ(node.get("/readyz")->status, 503);
  EXPECT_TRUE(node.get("/readyz")->body.contains("[-]member waiting to create a cluster"));
  const auto refused = node.put("/kv/a", "1");
  EXPECT_EQ(refused->status, 503);
  EXPECT_TRUE(refused->body.starts_with("not_ready: ")) << refused->body;
  EXPECT_EQ(node.terminate(), Ended{.exit_code = 0});
}

// Returns the warnings and errors in a server's log.
std::string warnings_of(const Node& node) {
  std::istringstream lines(node.output());
  std::string warnings;
  for (std::string line; std::getline(lines, line);) {
    const auto event = nlohmann::json::parse(line, nullptr, false);
    if (event.is_object() && event.at("level") != "info") warnings += line + "\n";
  }
  return warnings;
}

TEST(ClusterBootstrap, OrdinaryBootstrapAndJoinLogNoWarning) {
  Cluster cluster;
  const std::vector<std::string> founding = cluster.founding_options();
  const std::string founders = cluster.peers();
  cluster[0].start(founding);
  ASSERT_TRUE(cluster[0].logs("bootstrap: no answer from"));
  Node& joiner = cluster.add("n4");
  joiner.start({"--peers", founders});
  ASSERT_TRUE(joiner.logs("joining: n1 is not in a cluster yet"));
  cluster[1].start(founding);
  ASSERT_TRUE(cluster[1].logs("bootstrap: no answer from"));
  cluster[2].start(founding);
  ASSERT_TRUE(joiner.logs("joined a cluster"));
  ASSERT_TRUE(cluster.wait_until_ready());
  for (const auto& node : cluster.nodes()) EXPECT_EQ(warnings_of(*node), "");
}

TEST(ClusterBootstrap, UnreachablePeerIsLoggedOnce) {
  Cluster cluster;
  Node& node = cluster[0];
  node.start(cluster.founding_options());
  const std::string& silent_address = cluster[1].peer_address();
  const std::string warning = "no answer from " + silent_address + ": cannot connect";
  ASSERT_TRUE(fast_forward_until([&] { return node.output().contains(warning); }));
  // Start and stop the third server. Meanwhile the unreachable one is tried many times.
  cluster[2].start(cluster.founding_options());
  const std::string seen = "sees " + node.id() + ", " + cluster[2].id();
  ASSERT_TRUE(fast_forward_until([&] { return node.output().contains(seen); }));
  cluster[2].kill();
  ASSERT_TRUE(fast_forward_until([&] {
    const std::string output = node.output();
    return output.find("sees " + node.id() + "\"", output.find(seen)) != output.npos;
  }));
  const std::string output = node.output();
  EXPECT_EQ(output.find(warning), output.rfind(warning)) << output;
}

TEST(ClusterBootstrap, SucceedsAfterEachServerWasKilledOnce) {
  Cluster cluster;
  for (const auto& node : cluster.nodes()) {
    node->start(cluster.founding_options());
    ASSERT_TRUE(fast_forward_until([&] { return node->get("/livez").has_value(); }));
    node->kill();
    node->start(cluster.founding_options());
  }
  EXPECT_TRUE(cluster.wait_until_ready());
}

}  // namespace
}  // namespace anchor::cluster::founding_test
