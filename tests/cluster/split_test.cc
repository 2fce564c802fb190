// Two clusters that serve the same clients: which one yields, and which starts are refused.

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/membership_changes.h"
#include "tests/cluster/harness/test_users.h"

namespace anchor::cluster::split_test {
namespace {

namespace fs = std::filesystem;
using Words = std::vector<std::string>;

class Split : public Membership {
 protected:
  // The first three servers become voters, and the backup has the key.
  void fill() {
    grow(3);
    ASSERT_EQ(first_.put("/kv/key", "old")->status, 200);
    backup_ = first_.get("/backup")->body;
  }
  // Adds the fourth server as a learner, and stops it when it has the key.
  void add_standby() {
    const auto added = cli::run_cli({"member", "add", standby_.id(), standby_.peer_address(),
                                     "--learner", "--endpoints", first_.http_address()});
    ASSERT_EQ(added.code, cli::ExitCode::kOk) << added.error;
    join(standby_);
    ASSERT_TRUE(becomes_ready(standby_));
    ASSERT_EQ(standby_.get("/kv/key")->body, "old");
    standby_.terminate();
  }
  void restore(const Node& node, const std::string& address) const {
    node.wipe();
    const auto restored =
        cli::run_cli({"snapshot", "restore", "-", "--dir", node.data_directory(), "--id", node.id(),
                      "--advertise", address, "--http-advertise", node.http_address()},
                     backup_);
    ASSERT_EQ(restored.code, cli::ExitCode::kOk) << restored.error;
  }
  static void recover(const Node& node, Words words = {}) {
    const std::string& directory = node.data_directory();
    words.insert(words.begin(), {"recover", "--keep", directory, "--yes", "--timeout", "1s"});
    const auto recovered = cli::run_cli(words);
    ASSERT_EQ(recovered.code, cli::ExitCode::kOk) << recovered.error;
    fs::rename(directory, directory + ".before");
    fs::rename(directory + ".recovered", directory);
  }
  static void expect_refusal(Node& node, const std::string& words) {
    ASSERT_EQ(node.wait(), Ended{.exit_code = 11}) << node.output();
    const std::string log = node.output();
    EXPECT_TRUE(log.substr(log.rfind('\n', log.size() - 2)).contains(words)) << log;
  }
  static bool takes_write(const Node& node, const std::string& value) {
    return fast_forward_until([&] {
      const auto answer = node.put("/kv/key", value);
      return answer && answer->status == 200;
    });
  }
  static std::string keys_in(const Node& node) {
    return cli::run_cli({"export", "--from", node.data_directory(), "--format", "csv"}).out;
  }

  Node& first_ = cluster_[0];
  Node& second_ = cluster_[1];
  Node& third_ = cluster_[2];
  Node& standby_ = cluster_[3];
  const std::vector<Node*> voters_{&first_, &second_, &third_};
  std::string backup_;
};

TEST_F(Split, OldClusterYieldsToRecoveredStandbyUntilThatIsUndone) {
  ASSERT_NO_FATAL_FAILURE(fill());
  ASSERT_NO_FATAL_FAILURE(add_standby());
  for (Node* node : voters_) node->pause();
  ASSERT_NO_FATAL_FAILURE(recover(standby_));
  standby_.start();
  ASSERT_TRUE(takes_write(standby_, "new"));
  for (Node* node : voters_) node->resume();
  for (Node* node : voters_) expect_refusal(*node, "cluster was replaced");
  EXPECT_TRUE(takes_write(standby_, "newer"));

  standby_.kill();
  for (Node* node : voters_) node->start();
  for (Node* node : voters_) expect_refusal(*node, "delete " + node->data_directory() + "/yielded");
  for (Node* node : voters_) fs::remove(node->data_directory() + "/yielded");
  for (Node* node : voters_) node->start();
  ASSERT_TRUE(becomes_ready(first_));
  EXPECT_EQ(first_.get("/kv/key")->body, "old");
}

TEST_F(Split, RehearsalAtMembersAddressStopsNoServer) {
  ASSERT_NO_FATAL_FAILURE(fill());
  ASSERT_NO_FATAL_FAILURE(add_standby());
  ASSERT_NO_FATAL_FAILURE(recover(standby_, {"--rehearsal"}));
  standby_.start();
  ASSERT_TRUE(standby_.logs("belongs to another cluster, which lists"));
  EXPECT_TRUE(takes_write(standby_, "rehearsed"));
  for (Node* node : voters_) EXPECT_TRUE(takes_write(*node, "real"));
  EXPECT_EQ(standby_.get("/kv/key")->body, "rehearsed");
}

TEST_F(Split, RestoredMemberDoesNotStartBesideItsCluster) {
  ASSERT_NO_FATAL_FAILURE(fill());
  third_.kill();
  ASSERT_TRUE(takes_write(first_, "newer"));
  ASSERT_NO_FATAL_FAILURE(restore(third_, third_.peer_address()));
  for (int attempt = 0; attempt < 2; ++attempt) {
    third_.start();
    expect_refusal(third_, "the first start of the new cluster");
  }
  first_.kill();
  second_.kill();
  third_.start();
  ASSERT_TRUE(becomes_ready(third_));
  EXPECT_EQ(third_.get("/kv/key")->body, "old");
}

TEST_F(Split, RestoredMemberYieldsWhenItsClusterReturns) {
  ASSERT_NO_FATAL_FAILURE(fill());
  third_.kill();
  first_.pause();
  second_.pause();
  ASSERT_NO_FATAL_FAILURE(restore(third_, third_.peer_address()));
  third_.start();
  ASSERT_TRUE(takes_write(third_, "restored"));
  first_.resume();
  second_.resume();
  expect_refusal(third_, "its old cluster still works");
  EXPECT_TRUE(takes_write(first_, "newer") && takes_write(second_, "newer"));
  EXPECT_EQ(keys_in(third_), "key,value\nkey,restored\n");
  third_.start();
  expect_refusal(third_, "has yielded");
}

TEST_F(Split, OldClusterYieldsToRecoveredServerWhosePeerPortIsClosed) {
  // Below level 8, the consent to plain peer ports does not travel with the data.
  first_.start({"--feature-level", "7"});
  ASSERT_TRUE(becomes_ready(first_));
  for (Node* node : {&second_, &third_}) {
    join(*node);
    ASSERT_TRUE(becomes_ready(*node));
  }
  const TestUser root = add_root(first_);
  for (Node* node : voters_) node->access().authorization = root.bearer;
  expect_ok(first_.client(), "POST /auth/enable", kInsecurePeers);
  for (Node* node : voters_) ASSERT_TRUE(takes_write(*node, "old"));
  for (Node* node : voters_) node->terminate();
  ASSERT_NO_FATAL_FAILURE(recover(first_));
  first_.start();
  ASSERT_TRUE(first_.logs("keeps its peer port closed"));
  for (Node* node : {&second_, &third_}) node->start();
  for (Node* node : {&second_, &third_}) expect_refusal(*node, "cluster was replaced");
  EXPECT_TRUE(takes_write(first_, "new"));
}

TEST_F(Split, SecondRecoveryOfOneClusterDoesNotStart) {
  ASSERT_NO_FATAL_FAILURE(fill());
  ASSERT_EQ(second_.get("/kv/key")->body, "old");
  for (Node* node : voters_) node->kill();
  ASSERT_NO_FATAL_FAILURE(recover(first_));
  ASSERT_NO_FATAL_FAILURE(recover(second_));
  first_.start();
  ASSERT_TRUE(takes_write(first_, "new"));
  second_.start();
  expect_refusal(second_, "already runs a cluster that was recovered or restored");
  second_.wipe();
  join(second_);
  EXPECT_TRUE(has_voters(first_, 2));
}

// The options are those of the chart: each pod has a name, and all have the same peers and
// founders.
TEST_F(Split, RestoreInPlaceUnderTheChartWaitsForOldPodsToStop) {
  const auto named = [](const Node& node) {
    return node.id() + ".anchor-peers.test:" + std::to_string(node.peer_port().number());
  };
  const auto start_pod = [&](Node& node) {
    node.preload("name_server", "NAME_SERVER_FILE=");
    node.start({"--advertise", named(node), "--founders", "n1,n2,n3", "--peers",
                named(first_) + "," + named(second_) + "," + named(third_)});
  };
  for (Node* node : voters_) start_pod(*node);
  ASSERT_TRUE(cluster_.wait_until_ready());
  ASSERT_TRUE(takes_write(first_, "old"));
  backup_ = first_.get("/backup")->body;
  first_.terminate();
  ASSERT_TRUE(takes_write(second_, "mistake"));
  ASSERT_NO_FATAL_FAILURE(restore(first_, named(first_)));
  start_pod(first_);
  expect_refusal(first_, "the first start of the new cluster");
  // Another spelling of the address is that member's too.
  first_.start();
  expect_refusal(first_, "the first start of the new cluster");

  for (Node* node : {&second_, &third_}) {
    node->kill();
    node->wipe();
  }
  for (Node* node : {&second_, &third_, &first_}) start_pod(*node);
  ASSERT_TRUE(has_voters(first_, 3) && becomes_ready(third_));
  EXPECT_EQ(third_.get("/kv/key")->body, "old");
  // The old addresses belong to the new cluster now, which must not object.
  first_.terminate();
  start_pod(first_);
  EXPECT_TRUE(becomes_ready(first_)) << first_.output();
}

}  // namespace
}  // namespace anchor::cluster::split_test
