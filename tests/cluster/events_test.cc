#include <gtest/gtest.h>

#include <fstream>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "tests/cluster/harness/process.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/paths.h"

// anchorctl events -f, with real servers.
namespace anchor::cluster::events_test {
namespace {

using nlohmann::json;

class Followed {
 public:
  explicit Followed(const Cluster& cluster, const std::string& start = "--from=1")
      : path_(cluster.path_of("events")),
        process_({"events", "-f", start, "-o", "json", "--endpoints", endpoints(cluster)}, path_,
                 {.program = program_path("anchorctl")}) {}

  // Returns how many events of this node have this message.
  std::size_t count(const std::string& node, const std::string& message) const {
    std::size_t count = 0;
    std::ifstream file(path_);
    for (std::string line; std::getline(file, line);) {
      const json event = json::parse(line, nullptr, false);
      if (event.is_object() && event["node"] == node && event["message"] == message) ++count;
    }
    return count;
  }
  bool repeats_itself() const {
    std::set<std::string> lines;
    std::ifstream file(path_);
    for (std::string line; std::getline(file, line);) {
      if (!lines.insert(line).second) return true;
    }
    return false;
  }

 private:
  static std::string endpoints(const Cluster& cluster) {
    std::string all;
    for (const auto& node : cluster.nodes()) all += (all.empty() ? "" : ",") + node->http_address();
    return all;
  }

  std::string path_;
  Process process_;
};

TEST(EventsCommand, FollowsNodesAcrossRestarts) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  const Followed followed(cluster);
  for (const auto& node : cluster.nodes()) {
    EXPECT_TRUE(eventually([&] { return followed.count(node->id(), "started") == 1; }));
  }
  Node& node = cluster.follower();
  // Restart twice. The second time, the previous run had as many events as the new one will have,
  // so their number does not show that the node was restarted.
  for (std::size_t starts = 2; starts <= 3; ++starts) {
    node.kill();
    node.start(cluster.founding_options());
    EXPECT_TRUE(eventually([&] { return followed.count(node.id(), "started") == starts; }));
  }
  ASSERT_TRUE(cluster.wait_until_ready());
  EXPECT_FALSE(followed.repeats_itself());
}

TEST(EventsCommand, SinceShowsEarlierRunsAndThenFollows) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  Node& node = cluster[0];
  const auto restart = [&] {
    node.terminate();
    return cluster.start();
  };
  ASSERT_TRUE(restart());
  const Followed followed(cluster, "--since=1d");
  EXPECT_TRUE(eventually([&] { return followed.count(node.id(), "started") == 2; }));
  ASSERT_TRUE(restart());
  EXPECT_TRUE(eventually([&] { return followed.count(node.id(), "started") == 3; }));
  EXPECT_FALSE(followed.repeats_itself());
}

}  // namespace
}  // namespace anchor::cluster::events_test
