#include <gtest/gtest.h>

#include <string>

#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"

// A server that is behind judges a request by the cluster's settings, not by its own old ones.
namespace anchor::cluster::lagging_server_test {
namespace {

using io::HttpMethod;

class LaggingServer : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.start({"--feature-level", "7"}));
    ASSERT_TRUE(cluster_.wait_until_equal());
  }

  // A follower is paused while the settings change, and finds the request when it continues.
  HttpAnswer answer_after(const std::string& settings, HttpMethod method, const std::string& target,
                          const std::string& body) {
    Node& follower = cluster_.follower();
    const Node& leader = cluster_.leader();
    HttpClient client = follower.client();
    EXPECT_TRUE(client.get("/status"));
    follower.pause();
    expect_ok(leader.client(), "PUT /settings", settings);
    EXPECT_TRUE(client.send(method, target, {.body = body}));
    follower.resume();
    return client.receive().value();
  }

  Cluster cluster_;
};

TEST_F(LaggingServer, ChangesPrefixesAtNewLevel) {
  const HttpAnswer answer = answer_after(R"({"feature_level": 8})", HttpMethod::kPost,
                                         "/compression/excluded", R"({"add": [{"prefix": "a"}]})");
  EXPECT_EQ(verdict(answer), "200") << answer.body;
}

TEST_F(LaggingServer, AcceptsNamesOfEtcd) {
  const HttpAnswer answer =
      answer_after(R"({"etcd_rules": 1})", HttpMethod::kDelete, "/auth/roles/a%2Fb", "");
  EXPECT_EQ(verdict(answer), "404 not_found") << answer.body;
}

}  // namespace
}  // namespace anchor::cluster::lagging_server_test
