#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"

// What the operator sees of clients and their keys.
namespace anchor::cluster::client_load_test {
namespace {

using io::HttpMethod;
using nlohmann::json;

// The parameter is the number of I/O threads.
class LoadOfClients : public testing::TestWithParam<int> {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.start({"--io-threads", std::to_string(GetParam())}));
    root_ = enable_access_control(cluster_);
    shop_ = add_user(cluster_[0], "shop",
                     R"({"read": [{"prefix": "orders/"}], "write": [{"prefix": "orders/"}]})");
    viewer_ = add_user(cluster_[0], "viewer", R"({"rights": ["monitor"]})");
    wait_until_applied(cluster_);
  }
  cli::CliResult run(const TestUser& user, const std::vector<std::string>& words) {
    return cli::run_cli(words, "",
                        {{"ANCHOR_ENDPOINTS", cluster_[0].http_address()},
                         {"ANCHOR_TOKEN", user.bearer.substr(user.bearer.find(' ') + 1)}});
  }
  HttpClient shop_at(std::size_t node) { return cluster_[node].client_as(shop_.bearer); }

  Cluster cluster_{3};
  TestUser root_;
  TestUser shop_;
  TestUser viewer_;
};

TEST_P(LoadOfClients, IsSummedOverServersAndHidesForbiddenPrefixes) {
  std::vector<HttpClient> watchers;
  for (const std::size_t node : {1U, 2U})
    ASSERT_TRUE(watchers.emplace_back(shop_at(node)).send(HttpMethod::kGet, "/watch?key=orders/x"));
  json heaviest;
  ASSERT_TRUE(eventually([&] {
    answer_to(shop_at(1), "PUT /kv/orders/new/1", std::string(100'000, 'v'));
    heaviest = json::parse(run(root_, {"clients", "-o", "json"}).out)["clients"][0];
    return heaviest["name"] == "shop" && heaviest["watches"] == 2 &&
           heaviest["prefix"] == "orders/new/" && heaviest["received_bytes_per_second"] > 0;
  })) << heaviest;
  const std::string table = run(viewer_, {"clients"}).out;
  EXPECT_TRUE(table.contains("user shop") && !table.contains("orders")) << table;
  EXPECT_EQ(verdict(shop_at(0), "GET /clients"), kForbidden);
  cluster_[2].kill();
  EXPECT_TRUE(eventually([&] { return run(root_, {"clients"}).error.contains(cluster_[2].id()); }));
}

TEST_P(LoadOfClients, VerdictAndSlowLogNameHeaviestClient) {
  const FastForward fast;
  for (const auto& node : cluster_.nodes()) node->disk().delay_syncs(100ms);
  json transaction;
  for (int i = 0; i < 128; ++i)
    transaction["success"][i] = {
        {"op", "put"}, {"key", "orders/" + std::to_string(i)}, {"value", ""}};
  expect_ok(shop_at(0), "POST /txn", transaction.dump());
  for (int i = 1; i < 128; ++i) transaction["success"][i] = {{"op", "get"}, {"prefix", "orders/"}};
  // Each is a long command, and waits for the sync of the one before.
  std::vector<HttpClient> clients;
  const auto send = [&](HttpClient& client) {
    EXPECT_TRUE(client.send(HttpMethod::kPost, "/txn", {"", transaction.dump()}));
  };
  for (int i = 0; i < 8; ++i) send(clients.emplace_back(shop_at(0)));
  std::size_t next = 0;
  EXPECT_TRUE(eventually([&] {
    HttpClient& client = clients[next++ % clients.size()];
    EXPECT_TRUE(client.receive());
    send(client);
    return expect_ok(cluster_[1].client(), "GET /status")["diagnosis"].dump().contains(
        "the heaviest client is user shop");
  }));
  EXPECT_TRUE(cluster_[0].logs(R"("user":"shop","prefix":"orders/","work":)"));
  const std::string events = expect_ok(cluster_[0].client_as(viewer_.bearer), "GET /events").dump();
  EXPECT_TRUE(events.contains("waiting_ms") && !events.contains(R"("prefix":)")) << events;
}

TEST_P(LoadOfClients, UsageNeedsRightToReadAndEqualsThatOfSnapshot) {
  for (const std::string key : {"orders/a/1", "orders/a/1", "orders/%FF%1B/2", "other/1"})
    expect_ok(cluster_[1].client(), "PUT /kv/" + key, "value");
  EXPECT_EQ(verdict(shop_at(0), "GET /usage"), kForbidden);
  EXPECT_EQ(answer_to(shop_at(0), "GET /usage?prefix=orders/&depth=17").status, 400);
  const json usage = json::parse(run(shop_, {"du", "orders/", "-o", "json"}).out);
  EXPECT_EQ(usage["total"]["keys"], 2);
  EXPECT_EQ(usage["folders"][0]["prefix"], "orders/a/");
  EXPECT_EQ(usage["folders"][0]["changes"], 2);
  const std::string file = cluster_.path_of("all.snap");
  ASSERT_EQ(run(root_, {"snapshot", "save", file}).code, cli::ExitCode::kOk);
  const std::string table = run(root_, {"du", "--depth", "2"}).out;
  EXPECT_TRUE(table.contains("\\x1b/")) << table;
  EXPECT_EQ(run(root_, {"du", "--depth", "2", "--from", file}).out, table);
}

INSTANTIATE_TEST_SUITE_P(IoThreads, LoadOfClients, testing::Values(0, 2));

class TurnsOfClients : public testing::TestWithParam<int> {};

// Returns how many requests for HEAD /metrics the server had answered before this one.
int answered_before(const HttpAnswer& metrics) {
  const std::string sample = R"({method="HEAD",route="/metrics",code="200"} )";
  const std::size_t at = metrics.body.find(sample);
  return at == std::string::npos ? 0 : std::stoi(metrics.body.substr(at + sample.size(), 10));
}

TEST_P(TurnsOfClients, NewConnectionOvertakesPipelinedRequests) {
  Cluster cluster(0UZ);
  // With the machine's clock, a busy machine only lets fewer requests fit into a turn.
  Node& node = cluster.add("n1", {.test_options = false});
  ASSERT_TRUE(
      cluster.start({"--io-threads", std::to_string(GetParam()), "--disk-reserve", "1MiB"}));
  enable_access_control(cluster);
  const TestUser viewer = add_user(node, "viewer", R"({"rights": ["monitor"]})");
  // Each connection's requests fit into one read, and their answers into one write.
  std::string requests;
  for (int i = 0; i < 100; ++i) {
    requests +=
        "HEAD /metrics HTTP/1.1\r\nHost: localhost\r\nAuthorization: " + viewer.bearer + "\r\n\r\n";
  }
  std::vector<HttpClient> greedy;
  for (int i = 0; i < 16; ++i)
    ASSERT_TRUE(greedy.emplace_back(node.client_as(viewer.bearer)).get("/status"));
  HttpClient quiet = node.client();
  node.pause();
  for (HttpClient& client : greedy) ASSERT_TRUE(client.send_bytes(HttpMethod::kHead, requests));
  ASSERT_TRUE(quiet.send(HttpMethod::kGet, "/metrics"));
  node.resume();
  const HttpAnswer first = quiet.receive().value();
  ASSERT_EQ(first.status, 200);
  // The first turn has 10 ms, and each connection then gets a slice of 1 ms.
  EXPECT_LT(answered_before(first), 1600 / 2);
  EXPECT_TRUE(eventually([&] { return answered_before(quiet.get("/metrics").value()) == 1600; }));
}

INSTANTIATE_TEST_SUITE_P(IoThreads, TurnsOfClients, testing::Values(0, 2));

}  // namespace
}  // namespace anchor::cluster::client_load_test
