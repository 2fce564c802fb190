#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "tests/cluster/harness/membership_changes.h"

namespace anchor::cluster::compaction_test {
namespace {

// Servers that take a snapshot and compact their log every 64 KiB.
class Compaction : public Membership {
 protected:
  void grow(std::size_t count) {
    cluster_[0].start(kOptions);
    ASSERT_TRUE(becomes_ready(cluster_[0]));
    for (std::size_t i = 1; i < count; ++i) add(i);
  }
  void add(std::size_t i) {
    std::vector<std::string> options = kOptions;
    options.insert(options.end(), {"--peers", cluster_[0].peer_address()});
    cluster_[i].start(options);
    ASSERT_TRUE(has_voters(cluster_[0], i + 1)) << cluster_[i].output();
    ASSERT_TRUE(becomes_ready(cluster_[i]));
  }
  // Writes values of 1 KiB each to ten keys.
  void write(int count) {
    const std::string value(1024, 'v');
    HttpClient client = cluster_[0].client();
    for (int i = 0; i < count; ++i) {
      const auto answer = client.put("/kv/key" + std::to_string(i % 10), value);
      ASSERT_TRUE(answer && answer->status == 200);
    }
  }
  static std::size_t snapshot_count(const Node& node) {
    std::size_t count = 0;
    for (const auto& entry :
         std::filesystem::directory_iterator(node.data_directory() + "/snapshots")) {
      count += entry.path().extension() == ".snap" ? 1 : 0;
    }
    return count;
  }

  // Returns the index after which the server's log begins.
  static int log_base(const Node& node) {
    const std::string output = node.output();
    const std::string said = "the log begins after index ";
    const std::size_t at = output.rfind(said);
    return at == std::string::npos ? 0 : std::stoi(output.substr(at + said.size()));
  }

  static inline const std::vector<std::string> kOptions{"--snapshot-bytes", "64KiB"};
};

TEST_F(Compaction, LogAndSnapshotsStayBounded) {
  grow(3);
  // The file keeps its largest size, which must not depend on how long a snapshot takes.
  for (int written = 200; written <= 4000; written += 200) {
    write(200);
    for (std::size_t i = 0; i < 3; ++i) {
      ASSERT_TRUE(fast_forward_until([&] { return log_base(cluster_[i]) > written - 150; }));
    }
  }
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_TRUE(fast_forward_until([&] { return snapshot_count(cluster_[i]) == 2; }));
    // Four megabytes were written. With its free pages, the file needs about one.
    EXPECT_LT(std::filesystem::file_size(cluster_[i].database_path()), 2U << 20);
  }
}

TEST_F(Compaction, NewServerGetsSnapshotAndLaterEntries) {
  grow(3);
  write(300);
  add(3);
  EXPECT_TRUE(cluster_[3].logs("installed the snapshot at index"));
  EXPECT_EQ(cluster_[3].get("/kv/key3")->body.size(), 1024U);
  EXPECT_TRUE(cluster_.wait_until_equal());
  // After a restart, the server continues from its own snapshot.
  cluster_[3].kill();
  write(20);
  cluster_[3].start();
  ASSERT_TRUE(becomes_ready(cluster_[3]));
  EXPECT_TRUE(cluster_.wait_until_equal());
}

TEST_F(Compaction, ServerThatWasDownForLongGetsSnapshot) {
  grow(3);
  const int base = log_base(cluster_[0]);
  cluster_[2].kill();
  write(300);
  // The leader keeps the log for the missing server for a while.
  ASSERT_TRUE(fast_forward_until([&] { return log_base(cluster_[0]) > base + 100; }));
  cluster_[2].start(kOptions);
  ASSERT_TRUE(becomes_ready(cluster_[2]));
  EXPECT_TRUE(cluster_[2].logs("installed the snapshot at index"));
}

TEST_F(Compaction, WholeClusterRestartsFromSnapshots) {
  grow(3);
  write(300);
  // After a linearizable read, a server has applied all that was committed.
  ASSERT_TRUE(cluster_[0].get("/kv/key7"));
  const auto before = cluster_[0].status();
  for (std::size_t i = 0; i < 3; ++i) cluster_[i].kill();
  for (std::size_t i = 0; i < 3; ++i) cluster_[i].start(kOptions);
  for (std::size_t i = 0; i < 3; ++i) ASSERT_TRUE(becomes_ready(cluster_[i]));
  EXPECT_EQ(cluster_[1].get("/kv/key7")->body.size(), 1024U);
  EXPECT_EQ(cluster_[1].status()->at("revision"), before->at("revision"));
}

}  // namespace
}  // namespace anchor::cluster::compaction_test
