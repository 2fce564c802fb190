#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "tests/cluster/harness/sample_cluster.h"

namespace anchor::cluster::exit_code_test {
namespace {

constexpr Ended kFailed{.exit_code = 1};
constexpr Ended kUsage{.exit_code = 2};
constexpr Ended kStorage{.exit_code = 10};
constexpr Ended kIdentity{.exit_code = 11};

bool writes_and_reads(const std::vector<Node*>& nodes) {
  for (Node* node : nodes) {
    const auto put = node->put("/kv/still", "there");
    const auto got = node->get("/kv/still");
    if (!put || put->status != 200 || !got || got->body != "there") return false;
  }
  return true;
}

TEST(ExitCode, IsFailureWhenPeerPortIsInUse) {
  Cluster cluster(1);
  Node& node = cluster[0];
  node.peer_port().listen();
  node.start();
  EXPECT_EQ(node.wait(), kFailed);
  EXPECT_TRUE(node.output().contains("--port: cannot listen on " + node.peer_address()))
      << node.output();
}

TEST(ExitCode, IsFailureWhenHttpPortIsInUse) {
  Cluster cluster(1);
  Node& node = cluster[0];
  node.http_port().listen();
  node.start();
  EXPECT_EQ(node.wait(), kFailed);
  EXPECT_TRUE(node.output().contains("--http-port: cannot listen on " + node.http_address()))
      << node.output();
}

TEST(ExitCode, IsFailureWhenDirectoryIsInUse) {
  Cluster cluster(2);
  cluster[0].start();
  ASSERT_TRUE(cluster.wait_until_ready());
  auto arguments = cluster[1].arguments();
  arguments[3] = cluster[0].data_directory();
  cluster[1].start_with(arguments);
  EXPECT_EQ(cluster[1].wait(), kFailed);
  EXPECT_TRUE(cluster[1].output().contains(cluster[0].data_directory() + " is in use"))
      << cluster[1].output();
  EXPECT_TRUE(writes_and_reads({&cluster[0]}));
}

TEST(ExitCode, IsUsageErrorForInvalidOption) {
  Cluster cluster(1);
  Node& node = cluster[0];
  node.start({"--election-timeout", "soon"});
  EXPECT_EQ(node.wait(), kUsage);
  EXPECT_TRUE(node.output().contains("--election-timeout: 'soon' is not a duration"));
}

TEST(ExitCode, IsIdentityErrorForDirectoryOfAnotherServer) {
  Cluster cluster(1);
  Node& node = cluster[0];
  node.start();
  ASSERT_TRUE(cluster.wait_until_ready());
  ASSERT_EQ(node.terminate(), Ended{.exit_code = 0});
  auto arguments = node.arguments();
  arguments[1] = "another-id";
  node.start_with(arguments);
  EXPECT_EQ(node.wait(), kIdentity);
  EXPECT_TRUE(node.output().contains("is the directory of n1, not of another-id")) << node.output();
}

TEST(ExitCode, IsIdentityErrorForWipedMemberWithBootstrapOptions) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Node& wiped = cluster.follower();
  wiped.kill();
  wiped.wipe();
  wiped.start(cluster.founding_options());
  EXPECT_EQ(wiped.wait(), kIdentity);
  EXPECT_TRUE(wiped.output().contains("anchorctl member remove " + wiped.id())) << wiped.output();
  EXPECT_TRUE(writes_and_reads(cluster.others(wiped)));
}

// Without --peers the wiped member forms a new cluster, until members of its old cluster contact
// it.
TEST(ExitCode, IsIdentityErrorForWipedMemberWithoutPeers) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Node& wiped = cluster.follower();
  wiped.kill();
  wiped.wipe();
  wiped.start();
  EXPECT_EQ(wiped.wait(), kIdentity);
  EXPECT_TRUE(wiped.output().contains("belongs to another cluster, which lists " + wiped.id()))
      << wiped.output();
  EXPECT_TRUE(writes_and_reads(cluster.others(wiped)));
}

TEST(ExitCode, IsIdentityErrorForNewServerWithBootstrapOptions) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Node stranger("stranger", cluster.path_of("stranger"));
  stranger.start(cluster.founding_options());
  EXPECT_EQ(stranger.wait(), kIdentity);
  EXPECT_TRUE(stranger.output().contains("to join it, start with --peers")) << stranger.output();
}

// Flips one bit in every 333 bytes, from the second page to the end.
void damage(const std::string& path) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const auto size = static_cast<std::streamoff>(std::filesystem::file_size(path));
  for (std::streamoff at = 4096; at < size; at += 333) {
    file.seekg(at);
    const auto byte = static_cast<char>(file.get() ^ 0x10);
    file.seekp(at);
    file.put(byte);
  }
}

TEST(ExitCode, IsStorageErrorForDamagedLogBelowLevel5) {
  SampleCluster cluster(1);
  Node& damaged = cluster[0];
  damage(damaged.database_path());
  damaged.start();
  EXPECT_EQ(damaged.wait(), kStorage);
  EXPECT_TRUE(damaged.output().contains("raft.db is damaged")) << damaged.output();
  for (Node* other : cluster.others(damaged)) other->start();
  ASSERT_TRUE(cluster.wait_until_ready());
  EXPECT_TRUE(writes_and_reads(cluster.others(damaged)));
}

}  // namespace
}  // namespace anchor::cluster::exit_code_test
