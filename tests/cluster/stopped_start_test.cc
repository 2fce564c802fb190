#include <gtest/gtest.h>

#include <csignal>
#include <string>

#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_cluster.h"

// Signals before the server is a member. The first process of a container gets only those that it
// handles, so each test requires an exit code, which only a handler can give.
namespace anchor::cluster::stopped_start_test {
namespace {

void start_as_etcd(Node& node, const std::string& flag) {
  const std::string client_url = "http://" + node.http_address();
  const std::string peer_url = "http://" + node.peer_address();
  node.start_with({"etcd", "--name", node.id(), "--data-dir", node.data_directory(),
                   "--listen-client-urls", client_url, "--advertise-client-urls", client_url,
                   "--listen-peer-urls", peer_url, "--initial-advertise-peer-urls", peer_url,
                   flag});
}

TEST(StoppedStart, SignalEndsTheLookupsOfFounder) {
  for (const int signal : {SIGTERM, SIGINT}) {
    Cluster cluster(1);
    Node& node = cluster[0];
    const std::string delay = cluster.path_of("delay");
    replace_file(delay, "-1");
    node.preload("name_server", "NAME_SERVER_FILE=" + delay);
    start_as_etcd(node, "--initial-cluster=n1=http://n1.db.test:" +
                            std::to_string(node.peer_port().number()));
    ASSERT_TRUE(node.logs("trying again for")) << node.output();
    node.process().signal(signal);
    EXPECT_EQ(node.wait(), Ended{.exit_code = 0}) << node.output();
  }
}

TEST(StoppedStart, StopDoesNotWaitForLongWorkOnTheDirectory) {
  Cluster cluster(2);
  ASSERT_TRUE(cluster.start());
  Node& node = cluster[0];
  ASSERT_EQ(node.put("/kv/a", "1").value().status, 200);
  for (const auto& each : cluster.nodes()) each->kill();
  node.disk().inject({FileOperation::kSync, {"replacement"}, 0, /*stall_us=*/3'600'000'000});
  start_as_etcd(node, "--force-new-cluster");
  ASSERT_TRUE(fast_forward_until([&] { return node.disk().has_struck(); })) << node.output();
  EXPECT_EQ(node.terminate(), Ended{.exit_code = 0}) << node.output();

  start_as_etcd(node, "--force-new-cluster");
  EXPECT_TRUE(fast_forward_until([&] { return node.is_ready(); })) << node.output();
  EXPECT_EQ(node.get("/kv/a").value().body, "1");
}

}  // namespace
}  // namespace anchor::cluster::stopped_start_test
