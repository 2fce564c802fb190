#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"
#include "tests/core/base/sample_values.h"
#include "tests/io/small_disk.h"

namespace anchor::cluster::disk_full_test {
namespace {

constexpr Ended kStorage{.exit_code = 10};

// Writes through another server until `node` has ended. Returns how it ended; nullopt if it did
// not.
std::optional<Ended> write_until_it_ends(const Cluster& cluster, Node& node) {
  const std::string value = random_value(64 << 10);
  const auto others = cluster.others(node);
  std::optional<Ended> ended;
  eventually([&] {
    // A write may fail during an election.
    static_cast<void>(others[0]->put("/kv/large", value));
    ended = node.process().wait(Duration(0));
    return ended.has_value();
  });
  if (ended) node.kill();
  return ended;
}

void expect_service(Cluster& cluster, const Node& without) {
  ASSERT_TRUE(cluster.wait_until_ready());
  for (const Node* node : cluster.others(without)) {
    EXPECT_EQ(node->put("/kv/after", "1")->status, 200);
    EXPECT_EQ(node->get("/kv/after")->body, "1");
  }
}

// In a cluster of one server, no other server can restore lost data.
TEST(FailedCommit, LosesNoDataAndServerCanRestart) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start(kAtLowestLevel));
  Node& node = cluster[0];
  ASSERT_EQ(node.put("/kv/before", "1")->status, 200);
  // A new level is committed to raft.db directly.
  node.disk().fail_next_commit({"raft.db"});
  static_cast<void>(node.put("/settings", R"({"feature_level": 7})"));
  EXPECT_EQ(node.wait(), kStorage);

  node.start();
  ASSERT_TRUE(cluster.wait_until_ready());
  EXPECT_TRUE(node.logs("the last write to raft.db before this start failed")) << node.output();
  EXPECT_EQ(node.get("/kv/before")->body, "1");
  EXPECT_EQ(node.put("/kv/after", "1")->status, 200);
}

class FailedWrite : public testing::TestWithParam<const char*> {};

TEST_P(FailedWrite, EndsServerWhileOthersContinue) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Node& node = GetParam() == std::string("leader") ? cluster.leader() : cluster.follower();
  node.process().limit_file_size(std::filesystem::file_size(node.database_path()));
  EXPECT_EQ(write_until_it_ends(cluster, node), kStorage);
  EXPECT_TRUE(node.output().contains(node.data_directory() + "/raft.")) << node.output();
  expect_service(cluster, node);

  node.start();
  ASSERT_TRUE(cluster.wait_until_ready());
  EXPECT_EQ(node.get("/kv/after")->body, "1");
  EXPECT_TRUE(cluster.wait_until_equal());
}

INSTANTIATE_TEST_SUITE_P(OfThe, FailedWrite, testing::Values("leader", "follower"),
                         [](const auto& tested) { return std::string(tested.param); });

TEST(FullDisk, EndsServerWhichCanRestartOnceSpaceIsFreed) {
  Cluster cluster;
  io::SmallDisk disk(cluster[0].data_directory(), "1m");
  if (!disk.mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
  ASSERT_TRUE(cluster.start());
  EXPECT_EQ(write_until_it_ends(cluster, cluster[0]), kStorage);
  const std::string full = cluster[0].database_path() + " (the disk is full: make room";
  EXPECT_TRUE(cluster[0].output().contains(full)) << cluster[0].output();
  expect_service(cluster, cluster[0]);

  ASSERT_TRUE(disk.resize("64m"));
  cluster[0].start();
  ASSERT_TRUE(cluster.wait_until_ready()) << cluster[0].output();
  EXPECT_EQ(cluster[0].get("/kv/after")->body, "1");
  EXPECT_TRUE(cluster.wait_until_equal());
  cluster[0].kill();
}

TEST(FullDisk, StartUsesReserve) {
  Cluster cluster(1);
  Node& node = cluster[0];
  const io::SmallDisk disk(node.data_directory(), "100m");
  if (!disk.mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
  ASSERT_TRUE(cluster.start({"--disk-reserve", "16MiB"}));
  const std::string value = random_value(30 << 10);
  ASSERT_EQ(node.put("/kv/key", value).value().status, 200);
  node.kill();
  std::ofstream(node.data_directory() + "/others")
      << std::string(std::filesystem::space(node.data_directory()).available, 'x');
  node.start({"--disk-reserve", "16MiB"});
  EXPECT_TRUE(eventually([&] {
    const auto answer = node.get("/kv/key");
    return answer && answer->body == value;
  })) << node.output();
  node.kill();
}

TEST(FullDisk, ServerContinuesInDirectoryThatIsMovedBack) {
  Cluster cluster(1);
  const io::SmallDisk disk(cluster.path_of(""), "64m");
  if (!disk.mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
  Node& node = cluster[0];
  const std::string own = node.data_directory();
  const std::string moved = cluster.path_of("moved");
  node.start({"--disk-reserve", "0"});
  ASSERT_TRUE(cluster.wait_until_ready());
  std::ofstream(cluster.path_of("others"))
      << std::string(std::filesystem::space(own).available - (4 << 20), 'x');
  std::filesystem::rename(own, moved);
  ASSERT_TRUE(node.logs("cannot write the vanished files")) << node.output();
  node.pause();
  std::filesystem::remove_all(own);
  std::filesystem::rename(moved, own);
  node.resume();
  ASSERT_TRUE(eventually([&] { return node.put("/kv/key", "1").value().status == 200; }))
      << node.output();
  node.kill();
  node.start({"--disk-reserve", "0"});
  ASSERT_TRUE(cluster.wait_until_ready()) << node.output();
  EXPECT_EQ(node.get("/kv/key").value().body, "1");
  node.kill();
}

// The volume of a container can be smaller than the default reserve.
TEST(SmallVolume, AcceptsWrites) {
  Cluster cluster(1);
  io::SmallDisk disk(cluster[0].data_directory(), "100m");
  if (!disk.mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
  cluster[0].start({"--disk-reserve", "256MiB"});
  ASSERT_TRUE(cluster.wait_until_ready());
  EXPECT_EQ(cluster[0].put("/kv/key", "1")->status, 200);
  cluster[0].kill();
}

// tmpfs without a limit reports no size and no free space.
TEST(VolumeWithoutSize, AcceptsWrites) {
  Cluster cluster(1);
  io::SmallDisk disk(cluster[0].data_directory(), "0");
  if (!disk.mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
  cluster[0].start({"--disk-reserve", "1MiB"});
  ASSERT_TRUE(cluster.wait_until_ready());
  EXPECT_EQ(cluster[0].put("/kv/key", "1")->status, 200);
  EXPECT_FALSE(cluster[0].get("/metrics")->body.contains("anchor_disk_free_bytes"));
  cluster[0].kill();
}

// Writes 200 MiB to a few keys of 256 KiB. The server may refuse writes while it frees space.
void expect_overwrites_to_continue(Node& node, int keys) {
  const std::string value = random_value(256 << 10);
  for (int i = 0; i < 800; ++i) {
    ASSERT_TRUE(eventually([&] {
      const auto answer = node.put("/kv/key" + std::to_string(i % keys), value);
      return answer && answer->status == 200;
    })) << node.output();
  }
}

TEST(SmallVolume, AcceptsMoreOverwritesThanItsSize) {
  Cluster cluster(1);
  io::SmallDisk disk(cluster[0].data_directory(), "100m");
  if (!disk.mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
  cluster[0].start({"--disk-reserve", "256MiB"});
  expect_overwrites_to_continue(cluster[0], 1);
  expect_overwrites_to_continue(cluster[0], 64);
  cluster[0].kill();
}

TEST(SmallVolume, KeepsRoomForSnapshotThatBeganBeforeDeletes) {
  Cluster cluster(1);
  Node& node = cluster[0];
  io::SmallDisk disk(node.data_directory(), "1g");
  if (!disk.mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
  node.start({"--disk-reserve", "4MiB", "--history-bytes", "0", "--snapshot-bytes", "32MiB"});
  ASSERT_TRUE(cluster.wait_until_ready());
  node.disk().inject(
      {.operation = FileOperation::kWrite, .file = {"snap.new"}, .stall_us = 600'000'000});
  const std::string value = random_value(256 << 10);
  constexpr int kKeys = 136;
  for (int i = 0; i < kKeys; ++i)
    ASSERT_EQ(node.put("/kv/large" + std::to_string(i), value)->status, 200);
  ASSERT_TRUE(eventually([&] { return node.disk().has_struck(); }));
  for (int i = 0; i < kKeys; ++i)
    ASSERT_EQ(node.request(io::HttpMethod::kDelete, "/kv/large" + std::to_string(i))->status, 200);
  // Leaves plenty of room for the present state, but only half of what the snapshot needs.
  const auto space = std::filesystem::space(node.data_directory());
  ASSERT_TRUE(disk.resize(std::to_string(space.capacity - space.free + (16 << 20)).c_str()));
  EXPECT_TRUE(eventually([&] { return node.put("/kv/key", "1")->status == 507; })) << node.output();
  node.kill();
}

// The first check of the free space sees an empty state. The server then replays 7 MiB, and finds
// its log too long for the volume. A snapshot that filled the disk could make a commit fail.
void expect_restart_on_volume_of(const char* size, bool snapshot_fits) {
  Cluster cluster(1);
  Node& node = cluster[0];
  io::SmallDisk disk(node.data_directory(), "1g");
  if (!disk.mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
  const std::vector<std::string> options = {"--disk-reserve", "6MiB", "--history-bytes", "0"};
  node.start(options);
  ASSERT_TRUE(cluster.wait_until_ready());
  const std::string value = random_value(64 << 10);
  for (int i = 0; i < 112; ++i)
    ASSERT_EQ(node.put("/kv/large" + std::to_string(i), value)->status, 200);
  ASSERT_TRUE(disk.resize("20m"));
  ASSERT_TRUE(eventually([&] { return node.status()->at("short_of_disk") == true; }));
  node.kill();

  ASSERT_TRUE(disk.resize(size));
  node.start(options);
  ASSERT_TRUE(cluster.wait_until_ready()) << node.output();
  if (!snapshot_fits) {
    EXPECT_TRUE(node.logs("not enough disk space for a snapshot")) << node.output();
    EXPECT_EQ(node.request(io::HttpMethod::kDelete, "/kv/large0")->status, 200);
    ASSERT_TRUE(disk.resize("1g"));
  }
  // The first snapshot is taken halfway through the replay, and always fits.
  constexpr const char* kTaken = "has taken a snapshot";
  ASSERT_TRUE(node.logs(kTaken)) << node.output();
  EXPECT_TRUE(node.logs(kTaken, node.output().find(kTaken) + 1)) << node.output();
  EXPECT_FALSE(node.output().contains("No space left")) << node.output();
  node.kill();
}

TEST(SmallVolume, GivesReserveToSnapshotAfterRestart) {
  expect_restart_on_volume_of("20m", true);
}

TEST(SmallVolume, PostponesSnapshotThatDoesNotFitAfterRestart) {
  expect_restart_on_volume_of("14m", false);
}

// The log's limits fit the volume at the start. Then most of the space is taken away, and one
// check of the free space takes longer than filling the rest.
TEST(SmallVolume, GetsSpaceBackFromLog) {
  Cluster cluster(1);
  io::SmallDisk disk(cluster[0].data_directory(), "1g");
  if (!disk.mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
  cluster[0].start({"--disk-reserve", "32MiB", "--history-bytes", "0", "--compression", "off"});
  ASSERT_TRUE(cluster.wait_until_ready());
  ASSERT_TRUE(disk.resize("100m"));
  cluster[0].disk().inject({.operation = FileOperation::kSpace, .stall_us = 2'000'000});
  expect_overwrites_to_continue(cluster[0], 1);
  EXPECT_TRUE(cluster[0].disk().has_struck());
  cluster[0].kill();
}

// Three servers, each with a small file system. They fill up together. The tests are skipped where
// file systems cannot be mounted. Without a history, deleting keys frees their space.
class FullDisks : public testing::Test {
 protected:
  explicit FullDisks(std::vector<std::string> more = {"--history-bytes", "0"},
                     const char* size = "1g")
      : more_(std::move(more)), size_(size) {}
  void SetUp() override {
    for (std::size_t i = 0; i < 3; ++i) {
      disks_.push_back(std::make_unique<io::SmallDisk>(cluster_[i].data_directory(), size_));
      if (!disks_.back()->mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
    }
    for (std::size_t i = 0; i < 3; ++i) start(i);
    ASSERT_TRUE(cluster_.wait_until_ready());
  }
  void TearDown() override {
    for (std::size_t i = 0; i < 3; ++i) {
      if (cluster_[i].runs()) cluster_[i].kill();
    }
  }
  void start(std::size_t i) {
    std::vector<std::string> options = cluster_.founding_options();
    options.insert(options.end(), {"--disk-reserve", "6MiB"});
    options.insert(options.end(), more_.begin(), more_.end());
    cluster_[i].start(options);
  }
  // Writes 7 MiB, which is too little for cutting the log to help, and then shrinks the disks.
  bool fill() {
    const std::string value = random_value(64 << 10);
    for (int i = 0; i < 112; ++i)
      EXPECT_EQ(cluster_[i % 3].put("/kv/large" + std::to_string(i), value)->status, 200);
    for (const auto& disk : disks_) EXPECT_TRUE(disk->resize("20m"));
    return eventually([&] {
      const auto is_short = [](const auto& node) {
        return node->status()->at("short_of_disk") == true;
      };
      return std::ranges::all_of(cluster_.nodes(), is_short) &&
             cluster_[0].put("/kv/probe", "1")->status == 507;
    });
  }

  const std::vector<std::string> more_;
  const char* size_;
  const FastForward fast_;
  Cluster cluster_;
  std::vector<std::unique_ptr<io::SmallDisk>> disks_;
};

// With the default history of 64 MiB, which is larger than the disks.
class FullDisksWithHistory : public FullDisks {
 protected:
  FullDisksWithHistory() : FullDisks({"--snapshot-bytes", "1MiB"}, "24m") {}
};

TEST_F(FullDisks, RefuseWritesThatNeedSpaceButAcceptDeletions) {
  ASSERT_TRUE(fill());
  int short_of_disk = 0;
  for (std::size_t i = 0; i < 3; ++i) {
    const auto refused = cluster_[i].put("/kv/more", "1");
    EXPECT_EQ(refused->status, 507);
    EXPECT_TRUE(refused->body.starts_with("no_space: ")) << refused->body;
    EXPECT_EQ(cluster_[i].get("/kv/large0")->body.size(), 64U << 10);
    const auto health = cluster_[i].get("/readyz");
    EXPECT_EQ(health->status, 200);
    const bool told = health->body.contains(" MiB left\n");
    EXPECT_EQ(told, health->body.contains("[-]storage short of disk: ")) << health->body;
    EXPECT_EQ(told, cluster_[i].get("/metrics")->body.contains("\nanchor_short_of_disk 1\n"));
    short_of_disk += told ? 1 : 0;
  }
  EXPECT_GE(short_of_disk, 2);
  EXPECT_EQ(cluster_[0].get("/kv/more")->status, 404);
  EXPECT_EQ(post_json(cluster_[0].client(), "/transfer", nlohmann::json::object())->status, 200);
  EXPECT_TRUE(
      eventually([&] { return cluster_.leader().output().contains("writes that need space"); }));
  // Deletions use the reserved space.
  for (int i = 0; i < 500; ++i) {
    ASSERT_EQ(
        cluster_[i % 3].request(io::HttpMethod::kDelete, "/kv/large" + std::to_string(i))->status,
        200)
        << i;
  }
  EXPECT_TRUE(eventually([&] { return cluster_[1].put("/kv/more", "1")->status == 200; }));
}

TEST(FullDisk, RefusesRequestedSnapshotThatDoesNotFit) {
  Cluster cluster(1);
  Node& node = cluster[0];
  io::SmallDisk disk(node.data_directory(), "1g");
  if (!disk.mounted()) GTEST_SKIP() << "a file system cannot be mounted here";
  node.start({"--disk-reserve", "1MiB", "--history-bytes", "0"});
  ASSERT_TRUE(cluster.wait_until_ready());
  for (int i = 0; i < 7; ++i)
    ASSERT_EQ(node.put("/kv/large" + std::to_string(i), random_value(1 << 20))->status, 200);
  ASSERT_TRUE(disk.resize("15m"));  // the write-ahead file has 4 MiB
  ASSERT_TRUE(eventually([&] { return node.status()->at("short_of_disk") == true; }));
  const auto answer = node.request(io::HttpMethod::kPost, "/snapshot");
  EXPECT_EQ(answer->status, 503);
  EXPECT_TRUE(answer->body.contains("no_space")) << answer->body;
  EXPECT_EQ(node.request(io::HttpMethod::kDelete, "/kv/large0")->status, 200);
  node.kill();
}

TEST_F(FullDisks, RefuseWritesAfterRestartUntilSpaceIsFreed) {
  ASSERT_TRUE(fill());
  for (std::size_t i = 0; i < 3; ++i) {
    cluster_[i].kill();
    start(i);
  }
  ASSERT_TRUE(cluster_.wait_until_ready());
  EXPECT_TRUE(eventually([&] { return cluster_[0].put("/kv/more", "1")->status == 507; }));
  for (const auto& disk : disks_) ASSERT_TRUE(disk->resize("128m"));
  EXPECT_TRUE(eventually([&] { return cluster_[1].put("/kv/more", "1")->status == 200; }));
  EXPECT_TRUE(eventually([&] { return !cluster_[2].status()->at("short_of_disk"); }));
  EXPECT_TRUE(cluster_.wait_until_equal());
  for (const auto& node : cluster_.nodes())
    EXPECT_FALSE(node->output().contains("No space left")) << node->output();
}

// One key is overwritten many times: its history fills the disks, though the key itself is small.
TEST_F(FullDisksWithHistory, CompactHistoryToFreeSpace) {
  const auto status_of_put = [&](std::size_t server, const std::string& value) {
    const auto answer = cluster_[server].put("/kv/key", value);
    return answer ? answer->status : 0;
  };
  const std::string value = random_value(64 << 10);
  ASSERT_TRUE(eventually([&] { return status_of_put(0, value) == 507; }));
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_TRUE(eventually([&] { return status_of_put(i, "1") == 200; })) << cluster_[i].output();
  }
  const auto settings = cluster_[0].get("/settings");
  EXPECT_TRUE(settings->body.contains("\"history_bytes\":67108864")) << settings->body;
  EXPECT_TRUE(cluster_.wait_until_equal());
}

}  // namespace
}  // namespace anchor::cluster::disk_full_test
