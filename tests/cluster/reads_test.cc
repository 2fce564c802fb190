#include <gtest/gtest.h>

#include <string>

#include "tests/cluster/harness/test_cluster.h"

// Reads of every consistency level, on every node: linearizable, lease, stale.
namespace anchor::cluster::reads_test {
namespace {

class Reads : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.start());
    const auto written = cluster_[0].put("/kv/a", "1");
    ASSERT_TRUE(written && written->status == 200);
    revision_ = written->header("Anchor-Revision");
    ASSERT_TRUE(cluster_.wait_until_equal());
  }
  static HttpAnswer get(const Node& node, const std::string& query) {
    const auto answer = node.get("/kv/a?" + query);
    EXPECT_TRUE(answer) << answer.error().message;
    return answer ? *answer : HttpAnswer{};
  }
  // Pauses all other servers, so that this one cannot reach them.
  void pause_all_but(const Node& node) {
    for (Node* other : cluster_.others(node)) other->pause();
  }

  const FastForward fast_;
  Cluster cluster_;
  std::string revision_;
};

TEST_F(Reads, EveryNodeServesEveryConsistencyLevel) {
  for (const auto& node : cluster_.nodes()) {
    for (const char* level : {"linearizable", "lease", "stale"}) {
      const HttpAnswer answer = get(*node, std::string("consistency=") + level);
      EXPECT_EQ(answer.status, 200) << node->id() << ", " << level;
      EXPECT_EQ(answer.body, "1") << node->id() << ", " << level;
      EXPECT_EQ(answer.header("Anchor-Revision"), revision_);
      EXPECT_NE(answer.header("X-Applied-Index"), "");
      EXPECT_EQ(answer.header("Anchor-Age-Ms").empty(), level != std::string("stale"));
    }
  }
}

TEST_F(Reads, LeaseReadsReturnLastAcknowledgedWrite) {
  HttpClient writer = cluster_[0].client();
  for (int i = 0; i < 300; ++i) {
    const std::string value = std::to_string(i);
    ASSERT_EQ(writer.put("/kv/a", value)->status, 200);
    EXPECT_EQ(get(cluster_[static_cast<std::size_t>(i % 3)], "consistency=lease").body, value);
  }
}

// The leader asks only one follower, so one of the two is the chosen one when it stops.
TEST_F(Reads, GoOnWhileEitherFollowerIsFrozenOrDead) {
  Node& leader = cluster_.leader();
  const auto read_often = [&] {
    for (int i = 0; i < 50; ++i) ASSERT_EQ(get(leader, "consistency=linearizable").body, "1");
  };
  for (Node* follower : cluster_.others(leader)) {
    read_often();
    follower->pause();
    read_often();
    follower->resume();
  }
  cluster_.others(leader).front()->kill();
  read_often();
}

TEST_F(Reads, StaleReadsWorkWithoutOtherServersAndReportAge) {
  const Node& alone = cluster_.follower();
  pause_all_but(alone);
  // The server forwards this read to the leader that it still knows, and gets no answer.
  EXPECT_EQ(get(alone, "consistency=linearizable").status, 503);
  const HttpAnswer stale = get(alone, "consistency=stale");
  EXPECT_EQ(stale.status, 200);
  EXPECT_EQ(stale.body, "1");
  EXPECT_GE(std::stoull(stale.header("Anchor-Age-Ms")), 1000U);
  EXPECT_EQ(get(alone, "consistency=stale&max_staleness=1h").status, 200);
  EXPECT_EQ(get(alone, "consistency=stale&max_staleness=100ms").status, 503);
  EXPECT_EQ(get(alone, "consistency=stale&min_revision=" + revision_).status, 200);
  EXPECT_EQ(get(alone, "consistency=stale&min_revision=1000000").status, 503);
}

TEST_F(Reads, IsolatedLeaderRefusesLeaseReads) {
  const Node& leader = cluster_.leader();
  ASSERT_EQ(get(leader, "consistency=lease").status, 200);
  pause_all_but(leader);
  EXPECT_TRUE(eventually([&] { return get(leader, "consistency=lease").status == 503; }));
}

TEST_F(Reads, FutureMinimumRevisionIsRefused) {
  for (const auto& node : cluster_.nodes()) {
    EXPECT_EQ(get(*node, "min_revision=" + revision_).status, 200);
    const HttpAnswer future = get(*node, "min_revision=1000000");
    EXPECT_EQ(future.status, 400);
    EXPECT_EQ(future.header("Anchor-Revision"), revision_);
  }
}

}  // namespace
}  // namespace anchor::cluster::reads_test
