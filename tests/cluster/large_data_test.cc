#include <gtest/gtest.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "io/system/control_groups.h"
#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/core/base/sample_values.h"

// Real servers whose log or data is larger than the memory that they have for it.
namespace anchor::cluster::large_data_test {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

const std::string kValue = random_value(500'000);

// Writes new keys until one is not accepted, and returns the last answer.
HttpAnswer fill(const Node& node, int count, const std::string& prefix = "k") {
  HttpAnswer answer;
  for (int i = 0; i < count; ++i) {
    answer = node.put("/kv/" + prefix + std::to_string(i), kValue).value_or(HttpAnswer());
    if (answer.status != 200) break;
  }
  return answer;
}

std::string verdict_of(const Node& node) {
  return node.status().value().at("diagnosis").dump();
}

TEST(LargeData, FollowerCatchesUpFromLeadersDiskAndRestartsFromItsOwn) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Node& follower = cluster.follower();
  follower.kill();
  ASSERT_EQ(fill(cluster.leader(), 60).status, 200);
  for (int start = 0; start < 2; ++start) {
    follower.start(cluster.founding_options());
    ASSERT_TRUE(cluster.wait_until_ready()) << follower.output();
    EXPECT_TRUE(cluster.wait_until_equal());
    follower.kill();
  }
  EXPECT_FALSE(follower.output().contains("installed the snapshot"));
}

TEST(LargeData, LastingRefusalsAreNotHealthy) {
  Cluster cluster(1);
  cluster[0].start({"--quota-bytes", "64KiB"});
  ASSERT_TRUE(cluster.wait_until_ready());
  EXPECT_TRUE(fast_forward_until([&] {
    return fill(cluster[0], 1).status == 507 && verdict_of(cluster[0]).contains("DEGRADED");
  }));
  EXPECT_TRUE(verdict_of(cluster[0]).contains("exceed the quota"));
  EXPECT_TRUE(fast_forward_until([&] { return verdict_of(cluster[0]).contains("HEALTHY"); }));
}

// One server in a control group of its own, below the nearest one that may limit its children.
class MemoryLimit : public testing::Test {
 protected:
  void SetUp() override {
#ifdef ANCHOR_SANITIZED
    GTEST_SKIP() << "sanitizers need memory of their own";
#endif
    if (!create_group()) GTEST_SKIP() << "needs root and the memory controller of control groups";
    // Temporary directories may be in memory, and would count against the limit.
    struct statfs volume{};
    fs::create_directory(disk_);
    if (::statfs(disk_.c_str(), &volume) != 0 || volume.f_type == TMPFS_MAGIC) {
      GTEST_SKIP() << "needs a build directory on a disk";
    }
    fs::create_directory_symlink(disk_, node_.data_directory());
    const std::string script = cluster_.path_of("confined");
    std::ofstream(script) << "#!/bin/sh\necho $$ >" << group_ << "/cgroup.procs && exec "
                          << program_path("anchor") << " \"$@\"\n";
    fs::permissions(script, fs::perms::owner_all);
    node_.set_program(script);
  }
  void TearDown() override {
    if (node_.runs()) node_.kill();
    std::error_code error;
    fs::remove(group_, error);
    fs::remove_all(disk_, error);
  }
  bool create_group() {
    for (const std::string& parent : io::control_groups()) {
      const bool version_2 = fs::exists(parent + "/cgroup.subtree_control");
      limit_file_ = version_2 ? "/memory.max" : "/memory.limit_in_bytes";
      if (!version_2 && !fs::exists(parent + limit_file_)) continue;
      group_ = parent + "/anchor-test-" + std::to_string(::getpid());
      std::error_code error;
      if (fs::create_directory(group_, error) && fs::exists(group_ + limit_file_)) return true;
      fs::remove(group_, error);
    }
    return false;
  }
  void start(const char* limit, std::vector<std::string> options = {}) {
    std::ofstream(group_ + limit_file_) << limit;
    options.insert(options.end(), {"--disk-reserve", "1MiB", "--io-threads", "0"});
    node_.start(options);
  }
  void start_with_data_that_fits_only_compressed() {
    start("128M", {"--quota-bytes", "1GiB"});
    ASSERT_TRUE(cluster_.wait_until_ready());
    const auto put = [&](int key) {
      return node_.put("/kv/" + std::to_string(key), std::string(1'000'000, 'v')).value().status;
    };
    for (int key = 0; key < 5; ++key) ASSERT_EQ(put(key), 200);
    ASSERT_TRUE(
        eventually([&] { return node_.get("/compression").value().body.contains("current"); }));
    for (int key = 0; key < 150; ++key) ASSERT_EQ(put(key), 200);
  }

  std::string group_;
  std::string limit_file_;
  std::string disk_ = program_path("large-data-" + std::to_string(::getpid()));
  Cluster cluster_{0UZ};
  // The kernel enforces the limit by the machine's clock, so the server must watch it by that too.
  Node& node_ = cluster_.add("n1", {.test_options = false});
};

TEST_F(MemoryLimit, SetsQuotaOfNewCluster) {
  start("256M");
  ASSERT_TRUE(cluster_.wait_until_ready());
  EXPECT_EQ(json::parse(node_.get("/settings")->body).at("quota_bytes"), 128 << 20);
}

TEST_F(MemoryLimit, RefusesWritesWhateverTheQuota) {
  start("256M", {"--quota-bytes", "8GiB"});
  ASSERT_TRUE(cluster_.wait_until_ready());
  const HttpAnswer refused = fill(node_, 600);
  ASSERT_EQ(refused.status, 507) << node_.output();
  EXPECT_TRUE(refused.body.contains("memory")) << refused.body;
  int round = 0;
  EXPECT_TRUE(eventually([&] {
    fill(node_, 600, "more" + std::to_string(++round) + "-");
    return verdict_of(node_).contains("only deletes are accepted") &&
           node_.get("/metrics")->body.contains("anchor_short_of_memory 1");
  }));

  node_.kill();
  start("96M");
  EXPECT_EQ(node_.wait(), Ended{.exit_code = 13});
  EXPECT_TRUE(node_.output().contains("may use 96 MiB, but needs at least")) << node_.output();

  start("256M");
  ASSERT_TRUE(cluster_.wait_until_ready()) << node_.output();
  EXPECT_EQ(node_.get("/kv/k0")->body, kValue);
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(node_.request(io::HttpMethod::kDelete, "/kv/k" + std::to_string(i))->status, 200);
  }
  EXPECT_TRUE(eventually([&] { return fill(node_, 1).status == 200; })) << node_.output();
}

TEST_F(MemoryLimit, CompressionIsSwitchedOffOnlyByForceIfDataWouldNotFit) {
  ASSERT_NO_FATAL_FAILURE(start_with_data_that_fits_only_compressed());
  const HttpAnswer refused = node_.put("/settings", R"({"compression": 0})").value();
  EXPECT_EQ(refused.status, 409);
  EXPECT_TRUE(refused.body.contains("to 143 MiB") && refused.body.contains("holds 64 MiB"))
      << refused.body;
  EXPECT_EQ(node_.put("/compression/excluded", R"({"excluded": [{"prefix": "1"}]})").value().status,
            200);
  EXPECT_EQ(node_.put("/settings?force=true", R"({"compression": 0})").value().status, 200);
}

TEST_F(MemoryLimit, SnapshotForEtcdFitsAlthoughCompressionIsOff) {
  ASSERT_NO_FATAL_FAILURE(start_with_data_that_fits_only_compressed());
  ASSERT_EQ(node_.put("/settings?force=true", R"({"compression": 0})").value().status, 200);
  const std::string file = cluster_.path_of("etcd.db");
  const auto saved =
      cli::run_cli({"export", "--format", "etcd", "-o", file, "--endpoints", node_.http_address()});
  ASSERT_EQ(saved.code, cli::ExitCode::kOk) << saved.error;
  node_.kill();
  fs::remove_all(disk_);
  const auto restored = cli::run_cli({"snapshot", "restore", file, "--dir", disk_, "--id", "n1",
                                      "--advertise", node_.peer_address()});
  ASSERT_EQ(restored.code, cli::ExitCode::kOk) << restored.error;
  start("128M");
  ASSERT_TRUE(cluster_.wait_until_ready()) << node_.output();
  for (int key = 0; key < 150; ++key)
    ASSERT_TRUE(node_.get("/kv/" + std::to_string(key)).value().body ==
                std::string(1'000'000, 'v'));
}

}  // namespace
}  // namespace anchor::cluster::large_data_test
