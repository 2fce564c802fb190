#include <gtest/gtest.h>

#include <string>

#include "core/storage/snapshot_codec.h"
#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster::no_quorum_test {
namespace {

using io::HttpMethod;

// One server of three after the other two were killed. The parameter says whether this server was
// the leader or a follower.
class NoQuorum : public testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.start());
    ASSERT_EQ(cluster_[0].put("/kv/a", "1")->status, 200);
    alone_ = GetParam() == std::string("leader") ? &cluster_.leader() : &cluster_.follower();
    for (Node* other : cluster_.others(*alone_)) other->kill();
  }

  HttpAnswer request(HttpMethod method, std::string_view target, std::string body = {}) const {
    const HttpExtra extra{.header_lines = "Accept: application/json\r\n", .body = std::move(body)};
    return alone_->request(method, target, extra).value();
  }

  const FastForward fast_;
  Cluster cluster_;
  Node* alone_ = nullptr;
};

TEST_P(NoQuorum, FailedWritesReportTheirOutcome) {
  for (int i = 0; i < 2; ++i) {
    const HttpAnswer answer = request(HttpMethod::kPut, "/kv/b" + std::to_string(i), "2");
    const auto error = nlohmann::json::parse(answer.body);
    if (answer.status == 504) {
      EXPECT_EQ(error.at("code"), "unknown_outcome");
      EXPECT_EQ(error.at("outcome"), "unknown");
    } else {
      EXPECT_EQ(answer.status, 503);
      EXPECT_EQ(error.at("code"), "no_leader");
      EXPECT_EQ(error.at("outcome"), "not_applied");
      EXPECT_NE(answer.header("Retry-After"), "");
    }
  }
}

TEST_P(NoQuorum, ReadsAreRefused) {
  const HttpAnswer answer = request(HttpMethod::kGet, "/kv/a");
  EXPECT_EQ(answer.status, 503);
  EXPECT_EQ(nlohmann::json::parse(answer.body).at("code"), "no_leader");
}

TEST_P(NoQuorum, ServerIsLiveButNotReady) {
  EXPECT_TRUE(eventually([&] { return alone_->get("/readyz")->status == 503; }));
  EXPECT_TRUE(alone_->get("/readyz")->body.contains("[-]leader "));
  EXPECT_EQ(alone_->get("/livez")->status, 200);
  EXPECT_TRUE(alone_->status()->at("leader_id").is_null());
}

TEST_P(NoQuorum, ReadinessStatusAndLogNameMissingVoters) {
  std::string silent;
  nlohmann::json missing = nlohmann::json::array();
  for (const auto& node : cluster_.nodes()) {
    if (node.get() == alone_) continue;
    silent += (silent.empty() ? "" : ", ") + node->id() + " (" + node->peer_address() + ")";
    missing.push_back(node->id());
  }
  const std::string reason =
      "1 of 3 voters answers; no answer from " + silent + "; 1 more is needed";
  const auto ready = [&] { return alone_->get("/readyz")->body; };
  EXPECT_TRUE(eventually([&] { return ready().contains("[-]leader no leader: " + reason); }))
      << ready();
  EXPECT_EQ(alone_->status()->at("no_leader"),
            (nlohmann::json{{"reason", reason}, {"missing_votes", missing}}));
  EXPECT_TRUE(eventually([&] { return alone_->output().contains("no leader: " + reason); }))
      << alone_->output();
  for (Node* other : cluster_.others(*alone_)) other->start();
  ASSERT_TRUE(cluster_.wait_until_ready());
  EXPECT_FALSE(alone_->status()->contains("no_leader"));
}

TEST_P(NoQuorum, RefusedWriteIsNotAppliedAfterRecovery) {
  ASSERT_TRUE(eventually([&] { return !alone_->is_ready(); }));
  ASSERT_EQ(request(HttpMethod::kPut, "/kv/refused", "2").status, 503);
  for (Node* other : cluster_.others(*alone_)) other->start();
  ASSERT_TRUE(cluster_.wait_until_ready());
  for (const auto& node : cluster_.nodes()) {
    EXPECT_EQ(node->get("/kv/refused")->status, 404);
    EXPECT_EQ(node->get("/kv/a")->body, "1");
  }
}

INSTANTIATE_TEST_SUITE_P(OfThe, NoQuorum, testing::Values("leader", "follower"),
                         [](const auto& tested) { return std::string(tested.param); });

// One server of three that is restarted while the other two are down.
class LoneSurvivor : public testing::Test {
 protected:
  static constexpr int kKeys = 50;

  void SetUp() override {
    ASSERT_TRUE(cluster_.start());
    for (int i = 0; i < kKeys; ++i) ASSERT_EQ(survivor_.put(key(i), "v")->status, 200);
  }
  static std::string key(int i) { return "/kv/k" + std::to_string(i); }
  void start_alone() {
    survivor_.start();
    ASSERT_TRUE(eventually([&] { return survivor_.get("/livez").has_value(); }));
  }
  HttpAnswer read_stale(const std::string& key) const {
    return survivor_
        .request(HttpMethod::kGet, key + "?consistency=stale",
                 {.header_lines = "Accept: application/json\r\n", .body = {}})
        .value();
  }

  const FastForward fast_;
  Cluster cluster_;
  Node& survivor_ = cluster_[0];
};

TEST_F(LoneSurvivor, ServesAllAcknowledgedWritesAfterShutdown) {
  for (const auto& node : cluster_.nodes()) ASSERT_EQ(node->terminate(), Ended{.exit_code = 0});
  start_alone();
  for (int i = 0; i < kKeys; ++i) EXPECT_EQ(read_stale(key(i)).status, 200) << i;
  const HttpAnswer missing = read_stale("/kv/missing");
  EXPECT_EQ(missing.status, 503);
  EXPECT_EQ(nlohmann::json::parse(missing.body).at("code"), "not_ready");

  const auto backup = survivor_.get("/backup");
  ASSERT_TRUE(backup);
  ASSERT_EQ(backup->status, 200) << backup->body;
  storage::SnapshotReader reader;
  ASSERT_TRUE(reader.take(as_bytes(backup->body)));
  const auto snapshot = reader.finish();
  ASSERT_TRUE(snapshot) << snapshot.error().message;
  EXPECT_EQ(snapshot->store.tree().size(), kKeys);
}

// After a kill, the server may not know that the last acknowledged writes are committed. It may
// then answer 503, but never 404.
TEST_F(LoneSurvivor, NeverReportsAcknowledgedKeysAsMissingAfterKill) {
  for (const auto& node : cluster_.nodes()) node->kill();
  start_alone();
  for (int i = 0; i < kKeys; ++i) EXPECT_NE(read_stale(key(i)).status, 404) << i;
  const auto backup = survivor_.get("/backup");
  ASSERT_TRUE(backup);
  EXPECT_TRUE(backup->status == 200 || backup->status == 503) << backup->body;
  EXPECT_EQ(survivor_.get("/livez")->status, 200);
}

}  // namespace
}  // namespace anchor::cluster::no_quorum_test
