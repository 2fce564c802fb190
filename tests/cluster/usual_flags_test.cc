#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "tests/cluster/harness/membership_changes.h"

// Servers whose flags stay the same, as in a systemd unit or compose file, while the cluster
// changes.
namespace anchor::cluster::usual_flags_test {
namespace {

class UsualFlags : public Membership {
 protected:
  UsualFlags() : Membership(3) {}

  // Starts a cluster of all servers. Then stops a follower, deletes its data and returns it.
  Node& lose_a_disk() {
    EXPECT_TRUE(cluster_.start());
    Node& lost = cluster_.follower();
    lost.kill();
    lost.wipe();
    return lost;
  }
  void remove(const Node& node) {
    // Do not ask `node` itself, since it may lead a cluster of its own.
    const HttpAnswer removed = post(*cluster_.others(node)[0], "/remove", {{"id", node.id()}});
    EXPECT_EQ(removed.status, 200) << removed.body;
  }
};

TEST_F(UsualFlags, ReplacementJoinsWithBootstrapFlags) {
  Node& replaced = lose_a_disk();
  remove(replaced);
  const HttpAnswer added =
      post(leader(), "/join", {{"id", replaced.id()}, {"address", replaced.peer_address()}});
  ASSERT_EQ(added.status, 200) << added.body;
  replaced.start(cluster_.founding_options());
  EXPECT_TRUE(becomes_ready(replaced)) << replaced.output();
  EXPECT_TRUE(has_voters(replaced, 3));
  // The server also restarts with the same flags.
  EXPECT_EQ(replaced.terminate(), Ended{.exit_code = 0});
  replaced.start(cluster_.founding_options());
  EXPECT_TRUE(becomes_ready(replaced)) << replaced.output();
}

// The server may have voted before it lost its data, so it cannot continue as the same member.
TEST_F(UsualFlags, WipedServerIsRefusedUntilRemovedFromCluster) {
  Node& wiped = lose_a_disk();
  wiped.start(cluster_.founding_options());
  EXPECT_EQ(wiped.wait(), Ended{.exit_code = 11});
  EXPECT_TRUE(wiped.output().contains("anchorctl member remove " + wiped.id())) << wiped.output();
  remove(wiped);
  wiped.start(cluster_.founding_options());
  EXPECT_TRUE(becomes_ready(wiped)) << wiped.output();
  EXPECT_TRUE(has_voters(wiped, 3));
}

bool is_called_by_another_cluster(const Node& node) {
  return fast_forward_until([&] {
    const auto health = node.get("/readyz");
    return health && health->status == 200 &&
           health->body.contains("belongs to another cluster, which lists " + node.id());
  });
}

// The server lost its data and was started without --peers, so it formed a new cluster. Clients
// wrote to it before the members of its old cluster contacted it.
TEST_F(UsualFlags, FounderWithDataYieldsToLeaderThatListsIt) {
  Node& lost = lose_a_disk();
  const std::vector<Node*> others = cluster_.others(lost);
  for (Node* other : others) other->pause();
  lost.start();
  ASSERT_TRUE(becomes_ready(lost));
  ASSERT_EQ(lost.put("/kv/mine", "kept")->status, 200);
  for (Node* other : others) other->resume();
  ASSERT_EQ(lost.wait(), Ended{.exit_code = 11}) << lost.output();
  EXPECT_TRUE(lost.output().contains("anchorctl member remove " + lost.id())) << lost.output();

  // The server stays stopped without the others, and keeps its data.
  for (Node* other : others) other->pause();
  lost.start();
  ASSERT_EQ(lost.wait(), Ended{.exit_code = 11}) << lost.output();
  std::filesystem::remove(lost.data_directory() + "/yielded");
  lost.start();
  ASSERT_TRUE(becomes_ready(lost));
  EXPECT_EQ(lost.get("/kv/mine")->body, "kept");
  for (Node* other : others) other->resume();
  ASSERT_EQ(lost.wait(), Ended{.exit_code = 11}) << lost.output();

  // The steps that the message recommends work.
  remove(lost);
  std::filesystem::rename(lost.data_directory(), lost.data_directory() + ".old");
  lost.start({"--peers", others[0]->peer_address()});
  EXPECT_TRUE(becomes_ready(lost)) << lost.output();
  EXPECT_TRUE(has_voters(lost, 3));
}

TEST_F(UsualFlags, ServerWithBootstrapExpectKeepsRunningWhenAnotherClusterListsIt) {
  Node& lost = lose_a_disk();
  lost.start({"--bootstrap-expect", "1"});
  EXPECT_TRUE(is_called_by_another_cluster(lost)) << lost.output();
}

TEST_F(UsualFlags, ServerAloneInItsClusterReportsHowToJoinPeers) {
  const std::string alone = "is alone in its cluster, without its --peers ";
  Node& first = cluster_[0];
  first.start();
  ASSERT_TRUE(becomes_ready(first));
  EXPECT_FALSE(first.output().contains(alone));
  ASSERT_EQ(first.terminate(), Ended{.exit_code = 0});
  cluster_[1].start();
  ASSERT_TRUE(becomes_ready(cluster_[1]));

  const std::vector<std::string> flags{"--peers", cluster_[1].peer_address()};
  first.start(flags);
  ASSERT_TRUE(becomes_ready(first));
  // A separate thread writes the log.
  const std::string told = alone + cluster_[1].peer_address();
  EXPECT_TRUE(fast_forward_until([&] { return first.output().contains(told); })) << first.output();
  const auto health = first.get("/readyz");
  EXPECT_EQ(health->status, 200);
  EXPECT_TRUE(health->body.contains("[-]member this server " + alone)) << health->body;
  const std::string& directory = first.data_directory();
  EXPECT_TRUE(health->body.contains("'mv " + directory + " " + directory + ".old'"));

  // The steps that the message recommends work.
  ASSERT_EQ(first.terminate(), Ended{.exit_code = 0});
  std::filesystem::rename(directory, directory + ".old");
  first.start(flags);
  EXPECT_TRUE(becomes_ready(first)) << first.output();
  EXPECT_TRUE(has_voters(first, 2));
  EXPECT_TRUE(first.get("/readyz")->body.contains("[+]member ok\n"));
}

}  // namespace
}  // namespace anchor::cluster::usual_flags_test
