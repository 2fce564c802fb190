#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/lost_commit.h"

namespace anchor::cluster::last_commit_test {
namespace {

bool status_has(const Node& node, const std::string& text) {
  return fast_forward_until([&] {
    const auto answer = node.get("/status");
    return answer && answer->body.contains(text);
  });
}

// Below level 8, a damaged commit looks torn.
bool start_without_stamps(Cluster& cluster) {
  return cluster.start({"--feature-level", "7"});
}

// Returns the name that follows --give-up-commit in the server's log.
std::string commit_name_of(const Node& node) {
  const std::string flag = "--give-up-commit ";
  EXPECT_TRUE(node.logs(flag)) << node.output();
  const std::string log = node.output();
  const std::size_t at = log.rfind(flag) + flag.size();
  return log.substr(at, log.find_first_of(".\" \n", at) - at);
}

class OrderOfStarts : public testing::TestWithParam<int> {};

TEST_P(OrderOfStarts, WriteInDamagedLastCommitSurvives) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start({"--feature-level", std::to_string(6 + GetParam() % 3)}));
  const LostCommit lost(cluster, "<acknowledged>");
  lost.start(GetParam());
  ASSERT_TRUE(cluster.wait_until_ready()) << lost.damaged.output();
  for (const auto& node : cluster.nodes())
    EXPECT_EQ(node->get("/kv/last").value().body, "<acknowledged>") << lost.damaged.output();
}

INSTANTIATE_TEST_SUITE_P(Each, OrderOfStarts, testing::Range(0, 6));

TEST(LastCommit, DoubtOutlastsRestarts) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  const LostCommit lost(cluster, "<acknowledged>");
  lost.lagging.start();
  for (const bool crashes : {true, false}) {
    lost.damaged.start();
    ASSERT_TRUE(status_has(lost.damaged, "or for " + lost.holder.id() + ", which may have"));
    EXPECT_FALSE(lost.lagging.get("/readyz").value().body.contains("anchorctl recover"));
    if (crashes) {
      lost.damaged.kill();
    } else {
      EXPECT_EQ(lost.damaged.terminate(), Ended{.exit_code = 0});
    }
  }
  lost.damaged.start();
  lost.holder.start();
  ASSERT_TRUE(cluster.wait_until_ready());
  EXPECT_EQ(lost.lagging.get("/kv/last").value().body, "<acknowledged>");
}

TEST(LastCommit, FetchedWriteSurvivesSecondCrash) {
  Cluster cluster;
  ASSERT_TRUE(start_without_stamps(cluster));
  const LostCommit lost(cluster, "<acknowledged>");
  const std::string directory = lost.damaged.data_directory();
  const std::string log = contents_of_file(directory + "/raft.wal");
  lost.holder.start();
  lost.damaged.start();
  ASSERT_TRUE(
      eventually([&] { return std::filesystem::exists(directory + "/snapshots/fetched"); }));
  lost.holder.kill();
  lost.damaged.kill();
  EXPECT_TRUE(contents_of_file(directory + "/raft.wal") == log);
  EXPECT_TRUE(cli::run_cli({"export", "--from", directory, "--allow-stale"})
                  .out.contains("<acknowledged>"));
  lost.damaged.start({"--torn-commit-grace", "1s"});
  lost.lagging.start();
  ASSERT_TRUE(cluster.wait_until_ready()) << lost.damaged.output();
  EXPECT_EQ(lost.lagging.get("/kv/last").value().body, "<acknowledged>");
  EXPECT_FALSE(std::filesystem::exists(directory + "/snapshots/fetched"));
}

TEST(LastCommit, ServerAsksAgainIfDroppedCommitWasAcknowledged) {
  Cluster cluster;
  ASSERT_TRUE(start_without_stamps(cluster));
  Node& damaged = *cluster.others(cluster.leader())[0];
  ASSERT_EQ(damaged.put("/kv/last", "<acknowledged>").value().status, 200);
  // The members record each other's progress meanwhile.
  test_clock::pass(5s);
  for (const auto& node : cluster.nodes()) node->kill();
  damage_last_commit(damaged, "<acknowledged>");
  const std::size_t earlier = damaged.output().size();
  damaged.start({"--torn-commit-grace", "1s"});
  ASSERT_TRUE(damaged.logs("member of a cluster", earlier)) << damaged.output();
  for (Node* other : cluster.others(damaged)) other->start();
  ASSERT_TRUE(damaged.logs("starting again to ask", earlier)) << damaged.output();
  ASSERT_TRUE(cluster.wait_until_ready()) << damaged.output();
  EXPECT_EQ(damaged.get("/kv/last").value().body, "<acknowledged>");
  EXPECT_EQ(damaged.terminate(), Ended{.exit_code = 0});
}

TEST(LastCommit, EachStartAsksUntilServerHasCaughtUp) {
  Cluster cluster;
  ASSERT_TRUE(start_without_stamps(cluster));
  const LostCommit lost(cluster, "<acknowledged>");
  const std::string note = lost.damaged.data_directory() + "/commit-unconfirmed";
  const std::size_t earlier = lost.damaged.output().size();
  lost.damaged.start({"--torn-commit-grace", "1s"});
  ASSERT_TRUE(lost.damaged.logs("member of a cluster", earlier)) << lost.damaged.output();
  ASSERT_TRUE(lost.damaged.get("/status"));
  ASSERT_TRUE(std::filesystem::remove(note));
  const std::string database = lost.damaged.data_directory() + "/raft.db";
  ASSERT_TRUE(std::filesystem::remove(database));
  ASSERT_TRUE(lost.damaged.logs("the vanished files are written again", earlier));
  ASSERT_TRUE(eventually([&] { return std::filesystem::exists(database); }));
  ASSERT_TRUE(std::filesystem::exists(note));
  lost.damaged.kill();
  lost.lagging.start();
  lost.damaged.start();
  ASSERT_TRUE(status_has(lost.damaged, "or for " + lost.holder.id() + ", which may have"));
  lost.holder.start();
  ASSERT_TRUE(cluster.wait_until_ready()) << lost.damaged.output();
  EXPECT_EQ(lost.lagging.get("/kv/last").value().body, "<acknowledged>");
  EXPECT_TRUE(eventually([&] { return !std::filesystem::exists(note); }));
}

TEST(LastCommit, SingleServerSaysThatItDropsTheCommit) {
  Cluster cluster(1);
  ASSERT_TRUE(start_without_stamps(cluster));
  ASSERT_EQ(cluster[0].put("/kv/last", "<acknowledged>").value().status, 200);
  cluster[0].kill();
  damage_last_commit(cluster[0], "<acknowledged>");
  EXPECT_TRUE(cli::run_cli({"recover", cluster[0].data_directory()}).out.contains("is incomplete"));
  ASSERT_TRUE(cluster.start());
  EXPECT_TRUE(cluster[0].logs("commit_unconfirmed"));
}

TEST(LastCommit, ServerThatStaysDownNeedsNoOperator) {
  Cluster cluster;
  ASSERT_TRUE(start_without_stamps(cluster));
  const LostCommit lost(cluster, "<acknowledged>");
  lost.lagging.start();
  lost.damaged.start({"--torn-commit-grace", "1s"});
  ASSERT_TRUE(cluster.wait_until_ready()) << lost.damaged.output();
  EXPECT_EQ(lost.damaged.put("/kv/next", "v").value().status, 200);
  EXPECT_TRUE(lost.damaged.logs("commit_unconfirmed"));
  EXPECT_FALSE(lost.damaged.output().contains("disk_damaged"));
  EXPECT_TRUE(status_has(lost.damaged, "acknowledged writes may be lost"));
}

TEST(DamagedLastCommit, IsAwaitedBeyondGracePeriodUntilItsHolderAnswers) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start({"--feature-level", "8"}));
  const LostCommit lost(cluster, "<acknowledged>");
  lost.lagging.start();
  lost.damaged.start({"--torn-commit-grace", "1s"});
  ASSERT_TRUE(lost.damaged.logs("--give-up-commit")) << lost.damaged.output();
  EXPECT_TRUE(status_has(lost.damaged, "waiting for a leader, or for " + lost.holder.id()));
  // The holder alone suffices.
  lost.lagging.kill();
  lost.holder.start();
  ASSERT_TRUE(cluster.wait_until_ready()) << lost.damaged.output();
  EXPECT_EQ(lost.damaged.get("/kv/last").value().body, "<acknowledged>");
  EXPECT_FALSE(lost.damaged.output().contains("commit_unconfirmed"));
}

TEST(DamagedLastCommit, OperatorGivesItUpIfItsHolderIsLost) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start({"--feature-level", "8"}));
  const LostCommit lost(cluster, "<acknowledged>");
  lost.lagging.start();
  lost.damaged.start();
  const std::string name = commit_name_of(lost.damaged);
  lost.damaged.kill();
  lost.damaged.start({"--torn-commit-grace", "1s", "--give-up-commit", name});
  ASSERT_TRUE(cluster.wait_until_ready()) << lost.damaged.output();
  EXPECT_EQ(lost.damaged.get("/kv/last").value().status, 404);
  EXPECT_TRUE(lost.damaged.logs("commit_unconfirmed"));
}

TEST(DamagedLastCommit, SingleServerExitsUntilThatCommitIsGivenUp) {
  Cluster cluster(1);
  Node& node = cluster[0];
  ASSERT_TRUE(cluster.start({"--feature-level", "8"}));
  ASSERT_EQ(node.put("/kv/last", "old").value().status, 200);
  std::string name = "none";
  // The option of the first round has no effect on the second commit.
  for (int round = 0; round < 2; ++round) {
    ASSERT_EQ(node.put("/kv/last", "<acknowledged>").value().status, 200);
    node.kill();
    damage_last_commit(node, "<acknowledged>");
    node.start({"--give-up-commit", name});
    ASSERT_EQ(node.wait(), Ended{.exit_code = 10}) << node.output();
    EXPECT_TRUE(cli::run_cli({"recover", node.data_directory()}).out.contains("is damaged"));
    name = commit_name_of(node);
    node.start({"--give-up-commit", name});
    ASSERT_TRUE(cluster.wait_until_ready()) << node.output();
    EXPECT_EQ(node.get("/kv/last").value().body, "old");
  }
}

}  // namespace
}  // namespace anchor::cluster::last_commit_test
