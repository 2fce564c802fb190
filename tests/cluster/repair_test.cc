#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "cli/snapshot/partial_replay.h"
#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/data_sample.h"
#include "tests/cluster/harness/file_damage.h"
#include "tests/cluster/harness/sample_cluster.h"
#include "tests/cluster/harness/test_users.h"

namespace anchor::cluster::repair_test {
namespace {

namespace fs = std::filesystem;

std::string value_of(std::size_t number) {
  return "<value " + std::to_string(number) + ">" + std::string(number == 3 ? 200'000 : 100, '.');
}

class Repair : public testing::Test {
 protected:
  static constexpr std::size_t kKeys = 8;

  void start(const std::vector<std::string>& options = {}) {
    options_ = options;
    ASSERT_TRUE(cluster_.start(options));
    for (std::size_t i = 0; i < kKeys; ++i)
      expect_ok(cluster_[0].client(), "PUT /kv/k" + std::to_string(i), value_of(i));
    ASSERT_TRUE(cluster_.wait_until_equal());
  }
  // Damages the record of a key, in whichever file it is.
  static void flip_value(const Node& node, std::size_t number) {
    const std::string text = value_of(number).substr(0, 9);
    const bool in_database = flip_in_text(node.database_path(), text);
    EXPECT_TRUE(flip_in_text(node.data_directory() + "/raft.wal", text) || in_database);
  }
  void expect_all_values() {
    ASSERT_TRUE(cluster_.wait_until_ready()) << cluster_[0].output() << cluster_[1].output();
    for (const auto& node : cluster_.nodes()) {
      for (std::size_t i = 0; i < kKeys; ++i)
        EXPECT_EQ(node->get("/kv/k" + std::to_string(i)).value().body, value_of(i)) << node->id();
    }
  }
  // Servers start one after another, so the first ones must wait for the others.
  void start_with_one_damaged_record_each() {
    for (std::size_t i = 0; i < 3; ++i) {
      flip_value(cluster_[i], 2 + i);
      cluster_[i].start(options_);
      ASSERT_TRUE(cluster_[i].logs("asking the other members for the data"))
          << cluster_[i].output();
    }
    expect_all_values();
    for (const auto& node : cluster_.nodes()) EXPECT_TRUE(node->logs("repaired with"));
  }
  static std::string readiness_of(const Node& node) {
    const auto answer = node.get("/readyz");
    return answer ? answer->body : "";
  }

  const FastForward fast_;
  Cluster cluster_;
  std::vector<std::string> options_;
};

TEST_F(Repair, ThreeServersWithOneDamagedRecordEachFormCluster) {
  start();
  for (const auto& node : cluster_.nodes()) node->terminate();
  start_with_one_damaged_record_each();
}

TEST_F(Repair, RecordsInWriteAheadFilesAreFetched) {
  start(kAtLowestLevel);
  // Damage to the last commit counts as a torn write, and a slow server has many values in one.
  for (const std::string text : {"<with or after the values>", "<in the last commit>"}) {
    expect_ok(cluster_[0].client(), "PUT /kv/later", text);
    for (const auto& node : cluster_.nodes()) {
      ASSERT_TRUE(eventually(
          [&] { return contents_of_file(node->data_directory() + "/raft.wal").contains(text); }));
    }
  }
  for (const auto& node : cluster_.nodes()) node->kill();
  start_with_one_damaged_record_each();
}

TEST(RepairOfOldDirectory, FetchesRecordsOfWriteAheadFiles) {
  SampleCluster cluster(4);
  for (std::size_t i = 0; i < 3; ++i) {
    const std::string text = "<unused " + std::to_string(i) + ">";
    ASSERT_TRUE(flip_in_text(cluster[i].data_directory() + "/raft.wal", text));
  }
  ASSERT_TRUE(cluster.start()) << cluster[0].output();
  for (const auto& node : cluster.nodes()) {
    EXPECT_TRUE(node->logs("repaired with"));
    expect_sample(*node, cluster.written(), cluster.found());
  }
}

TEST(RepairOfOldDirectory, GivesUpLostLogAtLevel5) {
  SampleCluster cluster(5);
  fs::resize_file(cluster[2].database_path(), 5000);
  ASSERT_TRUE(cluster.start()) << cluster[2].output();
  for (const auto& node : cluster.nodes()) expect_sample(*node, cluster.written(), cluster.found());
}

TEST(RepairOfOldDirectory, RefusesLostLogBelowLevel5) {
  SampleCluster cluster(4);
  Node& node = cluster[2];
  fs::remove(node.database_path());
  node.start();
  EXPECT_EQ(node.wait(), Ended{.exit_code = 10});
  EXPECT_TRUE(node.output().contains("only from feature level 5 on")) << node.output();
}

// The peer has no snapshot at first, and cannot be elected without the damaged server.
TEST_F(Repair, OnePeerWithoutLeaderReplacesLostSnapshots) {
  start();
  cluster_[0].terminate();
  cluster_[0].start({"--snapshot-bytes", "100KiB"});
  ASSERT_TRUE(cluster_[0].logs("the log begins after")) << cluster_[0].output();
  for (const auto& node : cluster_.nodes()) node->terminate();
  fs::remove_all(cluster_[0].data_directory() + "/snapshots");
  cluster_[0].start();
  cluster_[1].start();
  ASSERT_TRUE(cluster_[0].logs("and a snapshot")) << cluster_[0].output();
  cluster_[2].start();
  expect_all_values();
}

TEST_F(Repair, DamagedMajorityChangesNothingAndNamesRecover) {
  start();
  for (const auto& node : cluster_.nodes()) node->kill();
  for (std::size_t i = 0; i < 2; ++i) fs::resize_file(cluster_[i].database_path(), 5000);
  for (const auto& node : cluster_.nodes()) node->start();
  for (const auto& node : cluster_.nodes()) {
    EXPECT_TRUE(eventually([&] { return readiness_of(*node).contains("'anchorctl recover'"); }))
        << readiness_of(*node);
    EXPECT_TRUE(node->status().value().at("leader_id").is_null());
  }
  const auto health =
      cli::run_cli({"cluster", "health", "--endpoints", cluster_[2].http_address()});
  EXPECT_TRUE((health.out + health.error).contains("anchorctl recover")) << health.out;
  EXPECT_EQ(cluster_[0].get("/kv/k0?consistency=stale").value().status, 503);
  EXPECT_EQ(cluster_[0].terminate(), Ended{.exit_code = 0});
  EXPECT_EQ(fs::file_size(cluster_[0].database_path()), 5000U);
  cluster_[2].kill();
  EXPECT_EQ(cli::replay_directory(cluster_[2].data_directory(), {}).value().state.tree().size(),
            kKeys);
}

TEST_F(Repair, DamagedSnapshotCountsOnce) {
  start();
  Node& node = cluster_[0];
  node.terminate();
  node.start({"--snapshot-bytes", "100KiB"});
  ASSERT_TRUE(node.logs("the log begins after")) << node.output();
  // The snapshot that it will fetch is older than the damaged one, and so does not replace it.
  for (Node* other : cluster_.others(node)) expect_ok(other->client(), "POST /snapshot");
  ASSERT_TRUE(cluster_.wait_until_ready());
  expect_ok(node.client(), "PUT /kv/later", "1");
  expect_ok(node.client(), "POST /snapshot");
  node.terminate();
  for (const std::string& file : snapshots_in(node.data_directory())) flip_bit(file, 8000);
  for (int starts = 0; starts < 2; ++starts) {
    node.start();
    expect_all_values();
    EXPECT_EQ(node.status().value().at("repairs").at("recent"), 1) << node.output();
    node.terminate();
  }
}

TEST_F(Repair, SecondRepairSaysToReplaceDisk) {
  start();
  Node& node = cluster_.follower();
  for (const bool repeated : {false, true}) {
    node.kill();
    fs::resize_file(node.database_path(), 5000);
    node.start();
    expect_all_values();
    EXPECT_TRUE(eventually([&] { return !fs::exists(node.data_directory() + "/given-up-log"); }));
    EXPECT_EQ(node.get("/status").value().body.contains("replace this disk"), repeated);
  }
  EXPECT_TRUE(node.get("/metrics").value().body.contains("\nanchor_recent_repairs 2\n"));
}

TEST_F(Repair, LeaderTellsDamagedLastCommitFromTornOne) {
  start();
  Node& node = cluster_.follower();
  const std::string file = node.data_directory() + "/raft.wal";
  // Without this server's vote for it, the write would not have been acknowledged.
  for (Node* other : cluster_.others(cluster_.leader())) {
    if (other != &node) other->pause();
  }
  ASSERT_EQ(node.put("/kv/last", "<last>").value().status, 200);
  node.kill();
  for (Node* other : cluster_.others(node)) other->resume();
  // Later commits may hold only the commit index.
  const std::string bytes = contents_of_file(file);
  for (const WrittenCommit& commit : commits_in(file)) {
    flip_bit(file, 8 * (commit.offset + commit.size_bytes - 1));
    if (bytes.substr(commit.offset, commit.size_bytes).contains("<last>")) break;
  }
  node.start();
  expect_all_values();
  EXPECT_EQ(node.get("/kv/last").value().body, "<last>");
}

TEST_F(Repair, DamagedServerKeepsAccessControl) {
  start();
  enable_access_control(cluster_);
  wait_until_applied(cluster_);
  cluster_[0].access() = {};
  for (const auto& node : cluster_.nodes()) node->terminate();
  fs::remove(cluster_[0].database_path());
  cluster_[0].start();
  ASSERT_TRUE(eventually([&] { return readiness_of(cluster_[0]).contains("being repaired"); }));
  EXPECT_EQ(cluster_[0].get("/events").value().status, 503);
  cluster_[1].start();
  cluster_[2].start();
  ASSERT_TRUE(eventually([&] {
    EXPECT_NE(cluster_[0].get("/kv/k0?consistency=stale").value().status, 200);
    return cluster_[0].is_ready();
  }));
}

// The other servers are stopped at the end, so that the mended files must be complete.
TEST_F(Repair, ScrubMendsEachFileOfRunningServer) {
  start({"--disk-scrub-interval", "20ms", "--snapshot-bytes", "100KiB"});
  Node& node = cluster_.leader();
  const std::string directory = node.data_directory();
  const auto scrubbed = [&](const char* what) -> int {
    return node.status().value().at("scrub").at(what);
  };
  const auto is_clean = [&] {
    const int findings = scrubbed("findings");
    const int passes = scrubbed("passes");
    return eventually([&] { return scrubbed("passes") >= passes + 2; }) &&
           scrubbed("findings") == findings;
  };
  // The scrub is clean as soon as it knows of a damaged snapshot, before the new one is written.
  const auto has_replaced_snapshot = [&] {
    const std::string log = node.output();
    const std::size_t taken = log.rfind("has taken a snapshot");
    return taken != std::string::npos && !log.substr(taken).contains(".snap");
  };
  const std::vector<std::function<void()>> damages{
      [&] {
        flip_bit(directory + "/raft.wal", 8 * commits_in(directory + "/raft.wal").at(0).offset);
      },
      [&] { flip_in_text(node.database_path(), value_of(7).substr(0, 9)); },
      [&] { flip_bit(snapshots_in(directory).at(0), 8000); },
      [&] { flip_bit(directory + "/hardstate", 8UL * 4096); },
      [&] { flip_bit(node.database_path(), 8UL * 16); }};
  EXPECT_TRUE(is_clean());
  EXPECT_EQ(scrubbed("findings"), 0);
  for (const auto& damage : damages) {
    const int findings = scrubbed("findings");
    damage();
    ASSERT_TRUE(eventually([&] { return scrubbed("findings") > findings; })) << node.output();
    ASSERT_TRUE(eventually(is_clean) && eventually(has_replaced_snapshot)) << node.output();
  }
  for (const auto& each : cluster_.nodes()) each->kill();
  const storage::Salvaged found = cli::replay_directory(directory, {}).value();
  EXPECT_EQ(found.damage, std::vector<std::string>());
  EXPECT_EQ(found.state.tree().size(), kKeys);
}

}  // namespace
}  // namespace anchor::cluster::repair_test
