#include <gtest/gtest.h>

#include <cerrno>
#include <iostream>
#include <string>
#include <vector>

#include "tests/cluster/harness/file_damage.h"
#include "tests/cluster/harness/load.h"

// File operations fail or stall on one server of three under load. A supervisor restarts it.
namespace anchor::cluster::disk_errors_test {
namespace {

using enum FileOperation;

// Each operation happens several times a second with these.
const std::vector<std::string> kOptions{"--snapshot-bytes", "64KiB", "--disk-scrub-interval",
                                        "20ms"};

class DiskErrors : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.start(kOptions));
    load_.emplace(cluster_);
  }
  void TearDown() override {
    ASSERT_TRUE(load_);
    ASSERT_TRUE(recovers());
    load_->stop();
    EXPECT_EQ(load_->surprises(), std::vector<std::string>());
    EXPECT_TRUE(cluster_.wait_until_equal());
    expect_what_was_told(cluster_[0], *load_);
    std::cout << faults_ << " faults, " << restarts_ << " restarts, " << load_->acknowledged_count()
              << " acknowledged writes kept\n";
  }

  // Restarts the servers that have ended. Each must have said that this helps.
  void supervise() {
    for (const auto& node : cluster_.nodes()) {
      const auto ended = node->process().wait(0s);
      if (!ended) continue;
      const std::string said = node->output().substr(read_[node.get()]);
      EXPECT_EQ(ended, Ended{.exit_code = 10}) << said;
      EXPECT_TRUE(said.contains("tart the server again")) << said;
      EXPECT_FALSE(said.contains("write is lost")) << said;
      read_[node.get()] += said.size();
      node->kill();
      node->start(kOptions);
      ++restarts_;
    }
  }
  bool recovers() {
    const int wanted = load_->acknowledged_count() + 30;
    return eventually([&] {
      supervise();
      return load_->acknowledged_count() >= wanted &&
             std::ranges::all_of(cluster_.nodes(), [](const auto& node) {
               const auto put = node->put("/kv/probe", "1");
               return put && put->status == 200 && node->is_ready();
             });
    });
  }
  Node& next_victim() { return ++faults_ % 2 == 0 ? cluster_.leader() : cluster_.follower(); }

  const FastForward fast_;
  Cluster cluster_;
  std::optional<Load> load_;
  std::map<const Node*, std::size_t> read_;
  int faults_ = 0;
  int restarts_ = 0;
};

TEST_F(DiskErrors, RestartBringsServerBack) {
  const std::vector<DiskFault> places{
      {kRead, {"raft.db"}}, {kRead, {"raft.wal"}},          {kRead, {"hardstate"}},
      {kRead, {".snap"}},   {kWrite, {"raft.db"}},          {kWrite, {"raft.wal"}},
      {kWrite, {".snap"}},  {kSync, {"raft.db"}},           {kSync, {".snap"}},
      {kRename, {".snap"}}, {kSyncDirectory, {"snapshots"}}};
  for (std::size_t i = 0; i < places.size() * (disk_rounds() > 0 ? 6 : 1); ++i) {
    DiskFault fault = places[i % places.size()];
    fault.error = std::array{EIO, ENOSPC, 0}.at((i + i / places.size() * 2) %
                                                (fault.operation == kWrite ? 3 : 2));
    SCOPED_TRACE(testing::Message() << "fault " << i << " in " << fault.file.data());
    Node& victim = next_victim();
    victim.disk().inject(fault);
    ASSERT_TRUE(eventually([&] { return supervise(), victim.disk().has_struck(); }));
    ASSERT_TRUE(recovers()) << victim.output();
  }
}

// A start reads and writes every file, the hard state too.
TEST_F(DiskErrors, EachOperationOfAStartMayFail) {
  const std::int64_t most = disk_rounds() > 0 ? 14 : 2;
  for (const FileOperation operation : {kRead, kWrite, kSync, kSyncDirectory}) {
    for (std::int64_t spared = 0; spared < most; ++spared) {
      SCOPED_TRACE(testing::Message()
                   << "operation " << static_cast<int>(operation) << ", " << spared);
      Node& victim = next_victim();
      victim.kill();
      victim.disk().inject({operation, {}, spared % 2 == 0 ? EIO : ENOSPC}, spared);
      victim.start(kOptions);
      ASSERT_TRUE(recovers()) << victim.output();
      faults_ -= victim.disk().withdraw_fault() ? 1 : 0;
    }
  }
}

TEST_F(DiskErrors, OthersServeWhileOneDiskStalls) {
  for (const std::uint64_t seconds : {1, 1, 5, 5, 30, 30}) {
    if (seconds > 1 && disk_rounds() == 0) break;
    Node& victim = next_victim();
    victim.disk().inject({kWrite, {"raft.wal"}, 0, seconds * 1'000'000});
    ASSERT_TRUE(eventually([&] { return victim.disk().has_struck(); }));
    for (Node* other : cluster_.others(victim)) {
      EXPECT_TRUE(eventually([&] { return other->put("/kv/during", "1").value().status == 200; }));
    }
    ASSERT_TRUE(recovers()) << victim.output();
  }
  EXPECT_EQ(restarts_, 0);
}

}  // namespace
}  // namespace anchor::cluster::disk_errors_test
