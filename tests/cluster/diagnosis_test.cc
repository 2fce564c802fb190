#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "tests/cluster/harness/test_cluster.h"

// The verdict that servers and anchorctl share, and the routes of the console.
namespace anchor::cluster::diagnosis_test {
namespace {

using nlohmann::json;

json overview_of(const Node& node, const std::string& query = "") {
  return json::parse(node.get("/cluster" + query).value().body);
}

class SharedDiagnosis : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.start()); }

  json anchorctl(const Node& node, std::vector<std::string> arguments) {
    const std::string path = cluster_.path_of("output" + std::to_string(++runs_));
    arguments.insert(arguments.end(),
                     {"-q", "-o", "json", "--endpoints", node.http_address(), "--timeout", "1s"});
    Process(arguments, path, {.program = program_path("anchorctl")}).wait();
    json printed;
    std::ifstream(path) >> printed;
    return printed;
  }

  // Waits until all running servers, `cluster health` and `top` give one verdict with this text.
  void expect_everywhere(const std::string& text) {
    std::set<std::string> said;
    const auto add = [&](const json& diagnosis) {
      said.insert(diagnosis.value("verdict", "") + " | " + diagnosis.value("next", ""));
      return said.size() == 1 && said.begin()->contains(text);
    };
    EXPECT_TRUE(fast_forward_until([&] {
      said.clear();
      const Node* last = nullptr;
      for (const auto& node : cluster_.nodes()) {
        if (!node->serves()) continue;
        if (!add(node->status().value().at("diagnosis")) || !add(overview_of(*node))) return false;
        last = node.get();
      }
      return add(anchorctl(*last, {"cluster", "health"}).at(0)) &&
             add(anchorctl(*last, {"top", "--once"}));
    })) << text
        << ": " << testing::PrintToString(said);
  }

  Cluster cluster_;
  int runs_ = 0;
};

TEST_F(SharedDiagnosis, FollowsFailuresAndRecovery) {
  expect_everywhere("3 of 3 voters answer");
  cluster_[1].kill();
  expect_everywhere("DEGRADED: n2 does not answer; one more failure stops writes | start n2");
  cluster_[0].pause();
  expect_everywhere(
      "NO QUORUM: n1 and n2 do not answer; 1 of 3 voters answers, writes need 2 | start n2 with "
      "its data directory; n1 is frozen or cut off");
  EXPECT_EQ(cluster_[2].status()->at("diagnosis").at("missing"), json({"n1", "n2"}));
  cluster_[0].resume();
  cluster_[1].start();
  ASSERT_TRUE(cluster_.wait_until_ready());
  expect_everywhere("HEALTHY");
}

TEST_F(SharedDiagnosis, NamesSlowDiskOfAnotherServer) {
  const FastForward fast;
  Node& slow = cluster_.follower();
  slow.disk().delay_syncs(110ms);
  ASSERT_TRUE(
      eventually([&] { return slow.put("/kv/a", "1") && slow.status()->at("slow_disk") == true; }));
  expect_everywhere("DEGRADED: the disk of " + slow.id() + " is slow");
}

TEST_F(SharedDiagnosis, ForgetsRemovedServer) {
  Node& removed = cluster_.follower();
  ASSERT_EQ(post_json(cluster_.leader().client(), "/remove", {{"id", removed.id()}})->status, 200);
  EXPECT_TRUE(eventually([&] { return removed.get("/cluster")->status == 503; }));
  EXPECT_FALSE(removed.status()->contains("diagnosis"));
  removed.kill();
  expect_everywhere("2 of 2 voters answer");
}

TEST_F(SharedDiagnosis, FollowerShowsWritesAndEventsOfAllServers) {
  const Node& node = cluster_.follower();
  json overview;
  ASSERT_TRUE(eventually([&] {
    EXPECT_TRUE(cluster_.leader().put("/kv/a", "1"));
    overview = overview_of(node);
    const json& history = overview.at("history");
    return overview.at("voters_up") == 3 && !history.empty() &&
           history.back().at("writes_per_second") > 0 && history.back().at("match_lag").size() == 2;
  }));
  std::multiset<json> started;
  for (const json& event : overview.at("events")) {
    if (event.at("message") == "started") started.insert(event.at("node"));
  }
  EXPECT_EQ(started, (std::multiset<json>{"n1", "n2", "n3"}));
  EXPECT_EQ(overview_of(node, "?events_after=1000").at("events"), json::array());
}

TEST(ConsoleFiles, AreServedUnchangedUnlessSwitchedOff) {
  Cluster cluster(1);
  Node& node = cluster[0];
  ASSERT_TRUE(cluster.start());
  int count = 0;
  for (const auto& file : std::filesystem::directory_iterator(source_path("server/console"))) {
    const std::string name = file.path().filename();
    if (name.ends_with(".h") || name.ends_with(".txt")) continue;
    const HttpAnswer answer =
        node.get(name == "index.html" ? "/console" : "/console/" + name).value();
    EXPECT_EQ(answer.body, file_text(file.path())) << name;
    EXPECT_TRUE(answer.header("Content-Security-Policy").starts_with("default-src 'none'"));
    ++count;
  }
  EXPECT_GE(count, 3);
  EXPECT_EQ(node.get("/console/")->header("Location"), "../console");
  EXPECT_EQ(node.get("/console/CMakeLists.txt")->status, 404);

  node.kill();
  node.start({"--no-console"});
  ASSERT_TRUE(cluster.wait_until_ready());
  EXPECT_EQ(node.get("/console/main.js")->status, 404);
  EXPECT_TRUE(node.get("/console")->body.contains("--no-console"));
}

}  // namespace
}  // namespace anchor::cluster::diagnosis_test
