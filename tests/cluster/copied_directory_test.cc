// Servers that restart with a copy of a data directory, and servers that restart at another
// address.

#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster::copied_directory_test {
namespace {

namespace fs = std::filesystem;

constexpr int kExitIdentity = 11;

void copy_directory(const std::string& from, const std::string& to) {
  fs::remove_all(to);
  fs::copy(from, to, fs::copy_options::recursive);
}

std::string addresses_of(const std::vector<std::unique_ptr<Node>>& nodes) {
  std::string all;
  for (const auto& node : nodes) all += (all.empty() ? "" : ",") + node->peer_address();
  return all;
}

class CopiedDirectory : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.start()); }

  void write(const Node& node, const std::string& prefix, int count) {
    for (int i = 0; i < count; ++i) {
      const std::string target = "/kv/" + prefix + std::to_string(i);
      ASSERT_TRUE(eventually([&] {
        const auto answer = node.put(target, "acknowledged");
        return answer && answer->status == 200;
      })) << target;
    }
  }
  // Stops the server, copies its data directory and restarts it. Returns the path of the copy.
  std::string copy_of(Node& node) {
    const std::string path = cluster_.path_of("copy");
    node.terminate();
    copy_directory(node.data_directory(), path);
    node.start();
    EXPECT_TRUE(cluster_.wait_until_ready());
    return path;
  }
  // Copies the data directory while the server runs, as when a virtual machine is cloned. A server
  // that starts with the copy gets a boot number that the original has never used.
  std::string copy_of_running(Node& node) {
    const std::string path = cluster_.path_of("copy");
    node.pause();
    copy_directory(node.data_directory(), path);
    node.resume();
    return path;
  }

  const FastForward fast_;
  Cluster cluster_;
};

TEST_F(CopiedDirectory, ServerWithOlderCopyIsRefused) {
  Node& restored = cluster_.follower();
  const std::string copy = copy_of(restored);
  write(cluster_.leader(), "late", 20);
  restored.kill();
  copy_directory(copy, restored.data_directory());
  restored.start();
  EXPECT_EQ(restored.wait(), Ended{.exit_code = kExitIdentity});
  EXPECT_TRUE(
      restored.output().contains("is an older copy of the data directory of " + restored.id()));
  EXPECT_TRUE(restored.output().contains("anchorctl member remove " + restored.id()));
  EXPECT_EQ(cluster_.leader().get("/kv/late19")->body, "acknowledged");
}

// The other members were restarted too, so they recognise the older copy only by what they have
// stored.
TEST_F(CopiedDirectory, ServerWithOlderCopyIsRefusedAfterRestartOfAllServers) {
  Node& restored = cluster_.follower();
  const std::string copy = copy_of(restored);
  write(cluster_.leader(), "late", 20);
  // Members store each other's progress with a delay.
  const auto others = cluster_.others(restored);
  ASSERT_TRUE(cluster_.wait_until_equal());
  write(cluster_.leader(), "later", 20);
  for (const auto& node : cluster_.nodes()) node->terminate();
  copy_directory(copy, restored.data_directory());
  restored.start();
  others[0]->start();
  EXPECT_EQ(restored.wait(), Ended{.exit_code = kExitIdentity});
  others[1]->start();
  ASSERT_TRUE(eventually([&] { return others[1]->is_ready(); }));
  EXPECT_EQ(others[1]->get("/kv/later19")->body, "acknowledged");
}

TEST_F(CopiedDirectory, CopyOfRunningFollowerIsRefused) {
  Node& original = cluster_.follower();
  const std::string copy = copy_of(original);
  Node clone(original.id(), copy);
  clone.start({"--peers", addresses_of(cluster_.nodes())});
  EXPECT_EQ(clone.wait(), Ended{.exit_code = kExitIdentity});
  write(cluster_.leader(), "after", 3);
  EXPECT_TRUE(cluster_.wait_until_equal());
  EXPECT_TRUE(original.is_ready());
}

TEST_F(CopiedDirectory, CopyOfRunningLeaderIsRefused) {
  Node& original = cluster_.leader();
  Node clone(original.id(), copy_of_running(original));
  clone.start({"--peers", addresses_of(cluster_.nodes())});
  EXPECT_EQ(clone.wait(), Ended{.exit_code = kExitIdentity});
  write(original, "after", 3);
  EXPECT_TRUE(cluster_.wait_until_equal());
  EXPECT_TRUE(original.is_ready());
}

// Only the leader still has the last acknowledged writes after another server was restored from an
// older copy. While the leader is unreachable, the other two lose these writes and continue. When
// it returns, it must not serve data that contradicts theirs.
TEST_F(CopiedDirectory, ContradictingDataIsNotServed) {
  Node& leader = cluster_.leader();
  Node& restored = *cluster_.others(leader)[0];
  Node& other = *cluster_.others(leader)[1];
  ASSERT_TRUE(cluster_.wait_until_equal());
  const std::string copy = copy_of_running(restored);
  other.pause();
  write(leader, "late", 10);
  leader.pause();
  restored.kill();
  copy_directory(copy, restored.data_directory());
  other.resume();
  restored.start();
  write(other, "new", 1);
  leader.resume();
  const auto distrusts_its_state = [&] {
    const auto status = leader.status();
    return status && status->at("state_trusted") == false;
  };
  ASSERT_TRUE(eventually(distrusts_its_state)) << leader.output();
  EXPECT_EQ(leader.get("/kv/late7")->status, 503);
  // A separate thread writes the log.
  EXPECT_TRUE(
      eventually([&] { return leader.output().contains("acknowledged writes are missing"); }));

  // The server remembers the contradiction without a leader. Otherwise a leader's snapshot could
  // replace the only copy of the acknowledged writes.
  for (const auto& node : cluster_.nodes()) node->terminate();
  leader.start({"--accept-older-copies", "yes"});
  ASSERT_TRUE(eventually(distrusts_its_state)) << leader.output();
  EXPECT_EQ(leader.get("/kv/late7?consistency=stale")->status, 503);
  EXPECT_TRUE(eventually([&] { return leader.output().contains("this server does not vote"); }));
}

// Two servers were restored together. The third has reached a higher term, so it wins an election
// when it returns, and contradicts the majority. The test follows the steps of
// docs/operate/emergencies.md.
TEST_F(CopiedDirectory, ContradictedMajorityContinuesWhenOperatorAcceptsIt) {
  Node& newest = cluster_[0];
  const auto restored = cluster_.others(newest);
  const auto stop_all = [&] {
    for (const auto& node : cluster_.nodes()) {
      if (node->runs()) node->terminate();
    }
  };
  stop_all();
  for (const Node* node : restored)
    copy_directory(node->data_directory(), cluster_.path_of("copy-" + node->id()));
  ASSERT_TRUE(cluster_.start());
  ASSERT_TRUE(eventually([&] {
    static_cast<void>(post_json(newest.client(), "/transfer", nlohmann::json::object()));
    return newest.status()->at("term") > 30;
  }));
  write(newest, "lost", 3);
  stop_all();
  for (Node* node : restored) {
    copy_directory(cluster_.path_of("copy-" + node->id()), node->data_directory());
    node->start();
  }
  write(*restored[0], "kept", 3);
  stop_all();

  newest.start({"--accept-older-copies", "yes"});
  restored[0]->start();
  ASSERT_TRUE(
      eventually([&] { return restored[0]->output().contains("If the cluster has no leader"); }));
  stop_all();

  for (Node* node : restored) node->start({"--forget-contradiction", "yes"});
  write(*restored[0], "after", 1);
  EXPECT_EQ(post_json(restored[0]->client(), "/remove", {{"id", newest.id()}})->status, 200);
  stop_all();
  for (Node* node : restored) node->start();
  ASSERT_TRUE(cluster_.wait_until_ready());
  EXPECT_EQ(restored[0]->get("/kv/kept2")->body, "acknowledged");
}

TEST_F(CopiedDirectory, ServersReconnectWhenAllAddressesChange) {
  write(cluster_.leader(), "before", 3);
  std::vector<std::unique_ptr<Node>> moved;
  for (const auto& node : cluster_.nodes()) {
    node->terminate();
    moved.push_back(std::make_unique<Node>(node->id(), node->data_directory()));
  }
  for (const auto& node : moved) node->start({"--peers", addresses_of(moved)});
  for (const auto& node : moved) {
    ASSERT_TRUE(eventually([&] { return node->is_ready(); })) << node->output();
    EXPECT_EQ(node->get("/kv/before2")->body, "acknowledged");
  }
  // The cluster registers the new addresses, so later restarts need no --peers.
  ASSERT_TRUE(eventually([&] {
    const auto members = moved[0]->get("/members");
    return members && std::ranges::all_of(moved, [&](const auto& node) {
             return members->body.contains(node->peer_address());
           });
  }));
}

// Each server gets the address that another one had.
TEST_F(CopiedDirectory, ServersReconnectAfterExchangingAddresses) {
  write(cluster_.leader(), "before", 3);
  const std::string all = addresses_of(cluster_.nodes());
  for (const auto& node : cluster_.nodes()) node->terminate();
  for (int i = 0; i < 3; ++i) {
    const Node& place = cluster_[(i + 1) % 3];
    cluster_[i].start_with({"--id", cluster_[i].id(), "--dir", cluster_[i].data_directory(),
                            "--port", std::to_string(place.peer_port().number()), "--http-port",
                            std::to_string(place.http_port().number()), "--peers", all});
  }
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(eventually([&] { return cluster_[i].is_ready(); })) << cluster_[i].output();
    EXPECT_EQ(cluster_[i].get("/kv/before2")->body, "acknowledged");
  }
}

}  // namespace
}  // namespace anchor::cluster::copied_directory_test
