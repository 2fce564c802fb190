#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tests/cluster/harness/test_users.h"

// The servers remember what agents have reported about their backups.
namespace anchor::cluster::backup_age_test {
namespace {

using nlohmann::json;

constexpr std::uint64_t kHourMs = 3'600'000;
constexpr const char* kTarget = "s3://bucket/anchor/";

std::string report_to(HttpClient client, const std::string& target, const json& age_ms) {
  const json body{{"target", target}, {"age_ms", age_ms}, {"interval_ms", 3000}};
  return verdict(std::move(client), "POST /backup/report", body.dump());
}

// Waits until the server shows this number of backups.
bool shows(const Node& node, std::size_t count) {
  return fast_forward_until([&] {
    const auto status = node.status();
    return status && status->value("backups", json::array()).size() == count;
  });
}

std::string file_of(const Node& node) {
  return node.data_directory() + "/backup-reports";
}

class BackupAge : public testing::Test {
 protected:
  // Returns the output, and fails the test if the exit code is another.
  std::string anchorctl(const Node& node, std::vector<std::string> arguments, int code = 0) {
    const std::string path = cluster_.path_of("output" + std::to_string(++runs_));
    arguments.insert(arguments.end(), {"--endpoints", node.http_address()});
    const auto ended = Process(arguments, path, {.program = program_path("anchorctl")}).wait();
    std::string output = file_text(path);
    EXPECT_EQ(ended.value().exit_code, code) << output;
    return output;
  }

  Cluster cluster_;
  int runs_ = 0;
};

TEST_F(BackupAge, SurvivesRestartsDamageAndNewMembersUntilRetired) {
  ASSERT_TRUE(cluster_.start());
  ASSERT_EQ(report_to(cluster_[0].client(), kTarget, kHourMs), "200");
  for (const auto& node : cluster_.nodes())
    ASSERT_TRUE(fast_forward_until([&] { return std::filesystem::exists(file_of(*node)); }));
  for (const auto& node : cluster_.nodes()) node->kill();
  std::ofstream(file_of(cluster_[0])) << "damaged";
  std::filesystem::remove(file_of(cluster_[1]));
  std::filesystem::create_directory(file_of(cluster_[1]));
  ASSERT_TRUE(cluster_.start());
  EXPECT_TRUE(cluster_[0].logs("backup-reports is damaged"));
  EXPECT_TRUE(cluster_[1].logs("cannot store the ages of backups"));
  const std::string peers = cluster_.peers();
  cluster_.add("n4").start({"--peers", peers});
  ASSERT_TRUE(cluster_.wait_until_ready());
  for (const auto& node : cluster_.nodes()) {
    ASSERT_TRUE(shows(*node, 1));
    EXPECT_GE(node->status()->at("backups").at(0).at("age_ms"), kHourMs);
  }

  cluster_[2].kill();
  EXPECT_TRUE(anchorctl(cluster_[0], {"backup", "retire", "s3://other"}, 3).contains(kTarget));
  anchorctl(cluster_[0], {"backup", "retire", "s3://bucket/anchor?region=x"});
  ASSERT_TRUE(shows(cluster_[3], 0));
  cluster_[2].start();
  ASSERT_TRUE(cluster_.wait_until_ready());
  for (const auto& node : cluster_.nodes()) EXPECT_TRUE(shows(*node, 0));
  ASSERT_EQ(report_to(cluster_[2].client(), kTarget, nullptr), "200");
  EXPECT_TRUE(shows(cluster_[0], 1));
}

TEST_F(BackupAge, IsShownAsTextAndChangesNeitherLogNorHealth) {
  Node& node = cluster_[0];
  node.start({"--compression", "off", "--digest-interval", "1h"});
  ASSERT_TRUE(cluster_.wait_until_ready());
  ASSERT_EQ(node.put("/kv/a", "1")->status, 200);
  const json before = node.status().value();
  ASSERT_EQ(report_to(node.client(), "a\"\n\x1b[2J", kHourMs), "200");
  const json after = node.status().value();
  for (const char* field : {"revision", "commit_index", "digest"})
    EXPECT_EQ(after.at(field), before.at(field));
  EXPECT_EQ(after.at("backups").at(0).at("behind"), true);
  EXPECT_TRUE(node.get("/metrics")->body.contains("anchor_backup_age_seconds{target=\"a\\\"\\n"));
  const std::string health = anchorctl(node, {"cluster", "health"});
  EXPECT_TRUE(health.starts_with("HEALTHY")) << health;
  for (const std::string& output : {health, anchorctl(node, {"status"})}) {
    EXPECT_TRUE(output.contains(" old, although its agent runs")) << output;
    EXPECT_FALSE(output.contains('\x1b')) << output;
  }

  // A later report is stored when the server stops.
  ASSERT_EQ(report_to(node.client(), "a\"\n\x1b[2J", 9 * kHourMs), "200");
  ASSERT_TRUE(node.terminate());
  node.start();
  ASSERT_TRUE(cluster_.wait_until_ready());
  EXPECT_GE(node.status()->at("backups").at(0).at("age_ms"), 9 * kHourMs);
  EXPECT_FALSE(anchorctl(node, {"backup", "retire"}).contains('\x1b'));
}

TEST_F(BackupAge, FileOfAnotherClusterIsIgnored) {
  for (Node* node : {&cluster_[0], &cluster_[1]}) {
    node->start();
    ASSERT_TRUE(fast_forward_until([&] { return node->is_ready(); }));
  }
  ASSERT_EQ(report_to(cluster_[0].client(), kTarget, 0), "200");
  ASSERT_TRUE(cluster_[0].terminate());
  cluster_[1].kill();
  std::filesystem::copy_file(file_of(cluster_[0]), file_of(cluster_[1]));
  cluster_[1].start();
  ASSERT_TRUE(cluster_.wait_until_ready());
  EXPECT_FALSE(cluster_[1].status()->contains("backups"));
}

}  // namespace
}  // namespace anchor::cluster::backup_age_test
