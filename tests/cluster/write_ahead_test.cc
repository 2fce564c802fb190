#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "cli/snapshot/partial_replay.h"
#include "io/storage/file.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"

// A single server, so that no other server can restore lost data.
namespace anchor::cluster::write_ahead_test {
namespace {

class WriteAhead : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.start(kAtLowestLevel));
    for (const std::string key : {"first", "second", "third"})
      expect_ok(node_.client(), "PUT /kv/" + key, key + " value");
  }
  void expect_restart_with_all_keys() {
    node_.start();
    ASSERT_TRUE(cluster_.wait_until_ready()) << node_.output();
    EXPECT_EQ(node_.get("/kv/third")->body, "third value");
  }
  void expect_refusal(const std::string& cause) {
    node_.start();
    EXPECT_EQ(node_.wait(), Ended{.exit_code = 10});
    EXPECT_TRUE(node_.output().contains(cause)) << node_.output();
    EXPECT_TRUE(node_.output().contains("put them back")) << node_.output();
  }
  storage::Salvaged read_offline() const {
    return cli::replay_directory(node_.data_directory(), {}).value();
  }

  Cluster cluster_{1};
  Node& node_ = cluster_[0];
  const std::string path_ = node_.data_directory() + "/raft.wal";
};

TEST_F(WriteAhead, PlannedStopLeavesEverythingInDatabase) {
  ASSERT_EQ(node_.terminate(), Ended{.exit_code = 0});
  EXPECT_FALSE(std::filesystem::exists(path_));
  expect_restart_with_all_keys();
}

TEST_F(WriteAhead, FailedCommitEndsServerAndLosesNothing) {
  node_.disk().fail_next_commit();
  static_cast<void>(node_.put("/kv/during", "1"));
  EXPECT_EQ(node_.wait(), Ended{.exit_code = 10});
  EXPECT_TRUE(node_.output().contains("cannot write " + path_)) << node_.output();
  expect_restart_with_all_keys();
}

TEST_F(WriteAhead, MissingFileIsRefusedUntilItIsPutBack) {
  node_.kill();
  std::filesystem::rename(path_, path_ + ".away");
  expect_refusal("raft.wal is missing");
  EXPECT_TRUE(read_offline().incomplete);
  std::filesystem::rename(path_ + ".away", path_);
  expect_restart_with_all_keys();
}

TEST_F(WriteAhead, DamagedFileIsRefusedAndReadOfflineUpToDamage) {
  const std::uint64_t last = node_.status()->at("applied_index");
  node_.kill();
  EXPECT_FALSE(read_offline().incomplete);
  EXPECT_EQ(read_offline().log.last().index.value(), last);

  const std::size_t at = io::read_file(path_).value()->text().find("second value");
  std::fstream(path_).seekp(static_cast<std::streamoff>(at)).put('?');
  expect_refusal("raft.wal is damaged");
  const storage::Salvaged salvaged = read_offline();
  EXPECT_TRUE(salvaged.incomplete);
  EXPECT_EQ(salvaged.log.last().index.value(), last - 2);
  EXPECT_EQ(salvaged.last_record.value(), last);
}

}  // namespace
}  // namespace anchor::cluster::write_ahead_test
