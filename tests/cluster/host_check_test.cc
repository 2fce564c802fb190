#include <gtest/gtest.h>

#include <string>

#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_users.h"

// A stranger's web page whose name points to the server (DNS rebinding).
namespace anchor::cluster::host_check_test {
namespace {

constexpr const char* kStranger = "stranger.example:8001";

int status_for(const Node& node, const std::string& host, const std::string& target = "/status") {
  HttpClient client = node.client();
  EXPECT_TRUE(client.send_bytes(io::HttpMethod::kGet,
                                "GET " + target + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n"));
  return client.receive().value_or(HttpAnswer()).status;
}

TEST(HostCheck, StrangersNameGetsOnlyProbesAndMetrics) {
  Cluster cluster(2);
  ASSERT_TRUE(cluster.start());
  for (const auto& node : cluster.nodes()) {
    for (const char* target : {"/kv/?prefix=", "/backup", "/watch?key=a", "/events", "/console",
                               "/metrics/../kv/a", "/kv/metrics"})
      EXPECT_EQ(status_for(*node, kStranger, target), 421) << target;
    for (const char* target : {"/livez", "/readyz?exclude=member", "/health", "/metrics"})
      EXPECT_EQ(status_for(*node, kStranger, target), 200) << target;
  }
  for (const char* host : {"localhost.example", "127.0.0.1.example", "evil-localhost.example."})
    EXPECT_EQ(status_for(cluster[0], host), 421) << host;
}

TEST(HostCheck, AcceptsSafeAndConfiguredNames) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start({"--http-advertise", "db1.example:8001", "--cors-origin",
                             "https://app.example,http://dev.example:3000"}));
  for (const char* host : {"localhost:1", "LOCALHOST.", "a.b.localhost", "db1", "10.0.0.1:8001",
                           "[::ffff:1.2.3.4]:1", "DB1.example.:2", "app.example", "dev.example"})
    EXPECT_EQ(status_for(cluster[0], host), 200) << host;
}

TEST(HostCheck, WhitelistAddsNamesAndHoldsWithAccessControl) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start({"--host-whitelist", "db.example"}));
  EXPECT_EQ(status_for(cluster[0], "db.example"), 200);
  EXPECT_EQ(status_for(cluster[0], "localhost"), 200);
  enable_access_control(cluster);
  EXPECT_EQ(status_for(cluster[0], kStranger), 421);
}

TEST(HostCheck, FollowsAccessControl) {
  Cluster cluster(2);
  ASSERT_TRUE(cluster.start());
  enable_access_control(cluster);
  for (const auto& node : cluster.nodes())
    EXPECT_TRUE(eventually([&] { return status_for(*node, kStranger) == 401; }));
  expect_ok(cluster[0].client(), "POST /auth/disable");
  for (const auto& node : cluster.nodes())
    EXPECT_TRUE(eventually([&] { return status_for(*node, kStranger) == 421; }));
}

// The shipped proxy configurations pass the public name on, over TLS.
TEST(HostCheck, DoesNotApplyWithTls) {
  Cluster cluster(1);
  TestAuthority("test CA").certify(cluster[0]);
  ASSERT_TRUE(cluster.start(tls_options(cluster[0])));
  EXPECT_EQ(status_for(cluster[0], kStranger), 200);
}

}  // namespace
}  // namespace anchor::cluster::host_check_test
