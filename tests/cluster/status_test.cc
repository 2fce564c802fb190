#include <gtest/gtest.h>

#include <csignal>
#include <nlohmann/json.hpp>
#include <string>

#include "core/base/program_version.h"
#include "tests/cluster/harness/test_cluster.h"

// GET /status and GET /events.
namespace anchor::cluster::status_test {
namespace {

using nlohmann::json;

json events_of(const Node& node, const std::string& query = "") {
  const auto answer = node.request(io::HttpMethod::kGet, "/events" + query,
                                   {.header_lines = "Accept: application/json\r\n"});
  return json::parse(answer.value().body).at("events");
}

TEST(ServerStatus, CountsRequestsOfItsOwnClients) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  const Node& node = cluster.follower();
  for (int i = 0; i < 3; ++i) ASSERT_EQ(node.put("/kv/a", "1")->status, 200);
  ASSERT_EQ(node.get("/kv/a")->status, 200);
  ASSERT_EQ(node.get("/kv/absent")->status, 404);
  const json status = *node.status();
  EXPECT_EQ(status.at("writes").at("count"), 3);
  EXPECT_GT(status.at("writes").at("p50_us"), 0);
  EXPECT_GE(status.at("writes").at("p99_us"), status.at("writes").at("p50_us"));
  EXPECT_EQ(status.at("reads").at("count"), 1);
  EXPECT_EQ(status.at("commit_p99_us"), 0);
  const json leading = *cluster.leader().status();
  EXPECT_EQ(leading.at("writes").at("count"), 0);
  EXPECT_GT(leading.at("commit_p99_us"), 0);
}

TEST(ServerStatus, ReportsStoreSizeAndQuota) {
  Cluster cluster(1);
  const Node& node = cluster[0];
  cluster[0].start({"--quota-bytes", "1MiB"});
  ASSERT_TRUE(cluster.wait_until_ready());
  ASSERT_EQ(node.put("/kv/a", std::string(1000, 'v'))->status, 200);
  const json status = *node.status();
  EXPECT_EQ(status.at("keys"), 1);
  EXPECT_GT(status.at("store_bytes"), 1000);
  EXPECT_EQ(status.at("quota_bytes"), 1 << 20);
  EXPECT_GT(status.at("uptime_ms"), 0);
  EXPECT_EQ(status.at("version"), std::string(program_version()));
  EXPECT_EQ(status.at("build_commit"), std::string(program_commit()));
  EXPECT_TRUE(node.logs("\"build_commit\":\"" + std::string(program_commit())));
}

TEST(ServerStatus, ReportsReplicationStateOnLeaderOnly) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  const Node& leader = cluster.leader();
  EXPECT_TRUE(eventually([&] {
    int replicating = 0;
    const json status = *leader.status();
    for (const json& peer : status.at("peers")) {
      const json& replication = peer.at("replication");
      EXPECT_EQ(replication.is_null(), peer.at("id") == leader.id());
      if (!replication.is_null() && replication.at("state") == "replicate") ++replicating;
    }
    return replicating == 2;
  }));
  const json following = *cluster.follower().status();
  for (const json& peer : following.at("peers")) EXPECT_TRUE(peer.at("replication").is_null());
}

TEST(ServerEvents, BeginWithServerStartAtAnyLogLevel) {
  Cluster cluster(1);
  // At this level, the log itself stays empty.
  cluster[0].start({"--log-level", "error"});
  ASSERT_TRUE(cluster.wait_until_ready());
  const json events = events_of(cluster[0]);
  ASSERT_GE(events.size(), 2U);
  const auto first = events.at(0).at("id").get<std::uint64_t>();
  EXPECT_EQ(events.at(0).at("node"), "n1");
  EXPECT_EQ(events.at(0).at("message"), "started");
  EXPECT_EQ(events_of(cluster[0], "?from=" + std::to_string(first + 1)).at(0), events.at(1));
  EXPECT_EQ(cluster[0].output(), "");
}

// A client that resumes after the last event of one start must not miss events of the next.
TEST(ServerEvents, HaveIncreasingIdsAcrossRestarts) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  const auto last = events_of(cluster[0]).back().at("id").get<std::uint64_t>();
  cluster[0].kill();
  ASSERT_TRUE(cluster.start());
  const json events = events_of(cluster[0], "?from=" + std::to_string(last + 1));
  EXPECT_EQ(events.at(0).at("message"), "started");
}

TEST(ServerEvents, AreStreamedAsTheyHappen) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  const Node& node = cluster.follower();
  HttpClient stream = node.client();
  ASSERT_TRUE(stream.send(io::HttpMethod::kGet, "/events"));
  // When this request is answered, the server has also begun the stream.
  const auto last = events_of(node).back().at("id").get<std::uint64_t>();
  ASSERT_EQ(post_json(node.client(), "/transfer", {{"to", node.id()}})->status, 200);
  const auto shown = stream.receive_until("elected leader");
  ASSERT_TRUE(shown) << shown.error().message;
  EXPECT_EQ(shown->header("Content-Type"), "text/event-stream");
  EXPECT_TRUE(shown->body.starts_with("id: " + std::to_string(last) +
                                      "\n\nid: " + std::to_string(last + 1) + "\nevent: event\n"))
      << shown->body;
}

TEST(ServerEvents, EndAfterReportingShutdown) {
  Cluster cluster(1);
  Node& node = cluster[0];
  node.start();
  ASSERT_TRUE(cluster.wait_until_ready());
  HttpClient stream = node.client();
  ASSERT_TRUE(stream.send(io::HttpMethod::kGet, "/events?from=1"));
  ASSERT_TRUE(node.status());
  node.process().signal(SIGTERM);
  const auto shown = stream.receive();
  ASSERT_TRUE(shown) << shown.error().message;
  EXPECT_TRUE(shown->body.contains("shutting down")) << shown->body;
  EXPECT_EQ(node.wait(), Ended{.exit_code = 0});
}

}  // namespace
}  // namespace anchor::cluster::status_test
