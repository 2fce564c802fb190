#include <gtest/gtest.h>

#include <string>

#include "tests/cluster/harness/lost_commit.h"

namespace anchor::cluster::last_commit_test {
namespace {

bool status_has(const Node& node, const std::string& text) {
  return fast_forward_until([&] {
    const auto answer = node.get("/status");
    return answer && answer->body.contains(text);
  });
}

class OrderOfStarts : public testing::TestWithParam<int> {};

TEST_P(OrderOfStarts, WriteInDamagedLastCommitSurvives) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start({"--feature-level", std::to_string(3 + GetParam() % 3)}));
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

TEST(LastCommit, ServerThatStaysDownNeedsNoOperator) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  const LostCommit lost(cluster, "<acknowledged>");
  lost.lagging.start();
  lost.damaged.start({"--torn-commit-grace", "1s"});
  ASSERT_TRUE(cluster.wait_until_ready()) << lost.damaged.output();
  EXPECT_EQ(lost.damaged.put("/kv/next", "v").value().status, 200);
  EXPECT_TRUE(lost.damaged.logs("commit_unconfirmed"));
  EXPECT_FALSE(lost.damaged.output().contains("disk_damaged"));
  EXPECT_TRUE(status_has(lost.damaged, "acknowledged writes may be lost"));
}

}  // namespace
}  // namespace anchor::cluster::last_commit_test
