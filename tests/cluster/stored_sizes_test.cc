#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"

// What operators see of compression, and what other users do not.
namespace anchor::cluster::stored_sizes_test {
namespace {

using nlohmann::json;

class StoredSizes : public testing::Test {
 protected:
  void SetUp() override {
    metrics_port_ = std::to_string(spare_[0].http_port().number());
    ASSERT_TRUE(cluster_.start({"--listen-metrics-urls", "http://127.0.0.1:" + metrics_port_}));
    root_ = enable_access_control(cluster_);
    shop_ = add_user(cluster_[0], "shop", R"({"read": [{"prefix": "orders/"}]})");
    viewer_ = add_user(cluster_[0], "viewer", R"({"rights": ["monitor"]})");
    for (int order = 0; order < 300; ++order) {
      json lines;
      for (int line = 0; line < 100; ++line)
        lines.push_back({{"article", order * line}, {"warehouse", "north"}, {"shipped", true}});
      expect_ok(cluster_[0].client(), "PUT /kv/orders/" + std::to_string(order), lines.dump());
    }
    ASSERT_TRUE(fast_forward_until([&] { return state()["compressed_values"] == 300; })) << state();
  }
  cli::CliResult run(const TestUser& user, const std::vector<std::string>& words) {
    return cli::run_cli(words, "",
                        {{"ANCHOR_ENDPOINTS", cluster_[0].http_address()},
                         {"ANCHOR_TOKEN", user.bearer.substr(user.bearer.find(' ') + 1)}});
  }
  json state() { return expect_ok(cluster_[0].client(), "GET /compression"); }

  Cluster spare_{1};  // never started: it only provides a port
  std::string metrics_port_;
  Cluster cluster_{1};
  TestUser root_;
  TestUser shop_;
  TestUser viewer_;
};

TEST_F(StoredSizes, AreShownOnlyToUsersWhoMayMonitor) {
  const json status = expect_ok(cluster_[0].client_as(viewer_.bearer), "GET /status");
  EXPECT_LT(status["stored_bytes"], status["store_bytes"].get<std::uint64_t>() / 2);
  EXPECT_GT(status["memory_holds_bytes"], status["quota_bytes"].get<std::uint64_t>() * 2);
  EXPECT_TRUE(run(viewer_, {"status"}).out.contains("STORED"));
  EXPECT_TRUE(run(root_, {"du"}).out.contains("STORED"));
  const std::string own = run(shop_, {"du", "orders/", "-o", "json"}).out;
  EXPECT_TRUE(own.contains("\"keys\":300") && !own.contains("stored")) << own;
  EXPECT_EQ(run(shop_, {"compression"}).code, cli::ExitCode::kDenied);

  const auto metrics = [](HttpClient client) { return client.get("/metrics").value().body; };
  EXPECT_TRUE(metrics(cluster_[0].client_as(viewer_.bearer)).contains("anchor_db_stored_bytes"));
  const std::string open = metrics(spare_[0].client());
  EXPECT_TRUE(open.contains("anchor_db_bytes") && !open.contains("stored_bytes"));
}

TEST_F(StoredSizes, ExcludedValuesExpandAndTheirPrefixIsHiddenFromViewers) {
  EXPECT_EQ(run(viewer_, {"compression", "--exclude", "orders/"}).code, cli::ExitCode::kDenied);
  EXPECT_EQ(run(root_, {"compression", "--exclude", "orders/"}).code, cli::ExitCode::kOk);
  EXPECT_TRUE(fast_forward_until([&] { return state()["compressed_values"] == 0; })) << state();
  const std::string shown = run(viewer_, {"compression"}).out;
  EXPECT_TRUE(shown.contains("(3 that you may not read)") && !shown.contains("orders")) << shown;
  const std::string events = answer_to(cluster_[0].client_as(viewer_.bearer), "GET /events").body;
  EXPECT_TRUE(events.contains("root requests POST /compression/excluded added=1")) << events;
}

TEST_F(StoredSizes, NamedCompactionFreesRetiredDictionary) {
  expect_ok(cluster_[0].client(), "PUT /kv/orders/0", "overwritten");
  expect_ok(cluster_[0].client(), "PUT /kv/other", "1");
  ASSERT_EQ(run(root_, {"compression", "--retire"}).code, cli::ExitCode::kOk);
  ASSERT_TRUE(fast_forward_until([&] { return state()["dictionaries"][0]["values"] == 0; }))
      << state();
  const std::string revision = state()["dictionaries"][0]["compact_revision"].dump();
  EXPECT_TRUE(run(root_, {"compression"}).error.contains("run 'anchorctl compact " + revision));
  ASSERT_EQ(run(root_, {"compact", revision}).code, cli::ExitCode::kOk);
  EXPECT_FALSE(state()["dictionaries"][0].contains("compact_revision")) << state();
}

}  // namespace
}  // namespace anchor::cluster::stored_sizes_test
