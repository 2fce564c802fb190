#include <gtest/gtest.h>
#include <sys/resource.h>

#include <vector>

#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster::many_connections_test {
namespace {

bool is_connected_to_all(const Node& node) {
  const auto status = node.status();
  if (!status) return false;
  for (const auto& peer : status->at("peers")) {
    if (!peer.at("connected").get<bool>()) return false;
  }
  return true;
}

TEST(ManyConnections, ClientsCannotKeepPeersFromConnecting) {
  Cluster cluster;
  Node& crowded = cluster[0];
  crowded.limit_descriptors(200);
  ASSERT_TRUE(cluster.start());
  // This client connects first, since later ones may be refused.
  HttpClient client = crowded.client();
  ASSERT_EQ(client.get("/livez")->status, 200);
  // While the other server is down, clients can take the file descriptors of its connections.
  Node& other = cluster[1];
  other.kill();
  std::vector<Connection> clients;
  for (int i = 0; i < 300; ++i) {
    clients.push_back(Connection::open(crowded.http_port().number()).value());
  }
  other.start();
  const bool connected = eventually([&] {
    const auto answer = client.get("/status");
    if (!answer || answer->status != 200) return false;
    const auto status = nlohmann::json::parse(answer->body);
    for (const auto& peer : status.at("peers")) {
      if (!peer.at("connected").get<bool>()) return false;
    }
    return true;
  });
  EXPECT_TRUE(connected) << crowded.output();
  EXPECT_TRUE(eventually([&] { return other.is_ready() && is_connected_to_all(other); }));
}

// The server has more open files than its limit allows, so it cannot open another one.
TEST(ManyConnections, ExistingConnectionsAreServedWithoutFreeDescriptors) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  HttpClient client = cluster[0].client();
  ASSERT_EQ(client.get("/livez")->status, 200);
  const auto limit_to = [&](rlim_t count) {
    const rlimit limit{.rlim_cur = count, .rlim_max = 1000};
    ASSERT_EQ(::prlimit(cluster[0].process().pid(), RLIMIT_NOFILE, &limit, nullptr), 0);
  };
  limit_to(3);
  HttpClient waiting = cluster[0].client();
  ASSERT_TRUE(waiting.send(io::HttpMethod::kGet, "/livez"));
  for (int i = 0; i < 3; ++i) {
    const auto answer = client.put("/kv/a", "1");
    ASSERT_TRUE(answer) << answer.error().message;
    EXPECT_EQ(answer->status, 200);
  }
  limit_to(1000);
  const auto answer = waiting.receive();
  ASSERT_TRUE(answer) << answer.error().message;
  EXPECT_EQ(answer->status, 200);
}

}  // namespace
}  // namespace anchor::cluster::many_connections_test
