#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"

namespace anchor::cluster::io_threads_test {
namespace {

using io::HttpMethod;

// One server with two I/O threads. Consecutive connections belong to different threads.
class IoThreads : public testing::Test {
 protected:
  void SetUp() override {
    node_.limit_descriptors(256);
    node_.start({"--bootstrap-expect", "1", "--io-threads", "2"});
    ASSERT_TRUE(cluster_.wait_until_ready()) << node_.output();
  }
  Connection connect() { return Connection::open(node_.http_port().number()).value(); }

  Cluster cluster_{1};
  Node& node_ = cluster_[0];
};

TEST_F(IoThreads, ThreadsAreNamed) {
  std::multiset<std::string> names;
  const std::string tasks = "/proc/" + std::to_string(node_.process().pid()) + "/task";
  for (const auto& task : std::filesystem::directory_iterator(tasks)) {
    std::string name;
    std::ifstream(task.path() / "comm") >> name;
    if (name.starts_with("io-")) names.insert(name);
  }
  EXPECT_EQ(names, (std::multiset<std::string>{"io-1", "io-2"}));
}

// The large values fill the window between a thread and the main loop.
TEST_F(IoThreads, PipelinedRequestsKeepTheirOrderAndAreCounted) {
  std::vector<Connection> clients;
  for (int client = 0; client < 4; ++client) {
    const std::string head = " /kv/" + std::to_string(client) + " HTTP/1.1\r\nHost: a\r\n";
    std::string requests;
    for (int i = 0; i < 100; ++i) {
      const std::string value = i % 40 == 0 ? std::string(600'000, 'v') : "v" + std::to_string(i);
      requests += "PUT" + head + "Content-Length: " + std::to_string(value.size()) + "\r\n\r\n";
      requests += value;
    }
    requests += "GET" + head + "Connection: close\r\n\r\n";
    ASSERT_TRUE(clients.emplace_back(connect()).send(requests));
  }
  for (Connection& client : clients) EXPECT_TRUE(client.receive_all().value().ends_with("\nv99"));
  EXPECT_TRUE(node_.get("/metrics")->body.contains(R"("PUT",route="/kv/{key}",code="200"} 400)"));
}

TEST_F(IoThreads, AnswersInPartsArriveWhole) {
  HttpClient watcher = node_.client();
  ASSERT_TRUE(watcher.send(HttpMethod::kGet, "/watch?prefix=k"));
  ASSERT_TRUE(watcher.peek_until("id: "));
  for (int i = 0; i < 8; ++i) {
    expect_ok(node_.client(), "PUT /kv/k" + std::to_string(i), std::string(70'000, 'v'));
  }
  EXPECT_EQ(expect_ok(node_.client(), "GET /kv/?prefix=k").at("kvs").size(), 8U);
  EXPECT_GT(node_.get("/backup").value().body.size(), 8 * 70'000U);
  EXPECT_GT(watcher.receive_until(R"("key":"k7")").value().body.size(), 7 * 70'000U);
}

// Each write drops the previous one from the history, so events must not wait for a thread or a
// pause.
TEST_F(IoThreads, WatchersKeepUpWithTheShortestHistory) {
  expect_ok(node_.client(), "PUT /settings", R"({"history_revisions":1})");
  std::vector<HttpClient> watchers;
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(watchers.emplace_back(node_.client()).send(HttpMethod::kGet, "/watch?key=k"));
    ASSERT_TRUE(watchers.back().peek_until("id: "));
  }
  for (int i = 0; i < 200; ++i) expect_ok(node_.client(), "PUT /kv/k", i < 199 ? "early" : "last");
  for (HttpClient& watcher : watchers) {
    EXPECT_TRUE(watcher.receive_until(R"("last")").value().body.contains(R"("version":200)"));
  }
}

TEST_F(IoThreads, ConnectionDoesNotReuseOutdatedAdmission) {
  HttpClient client = node_.client();
  const auto status_with = [&](const std::string& authorization) {
    const HttpExtra extra{.header_lines = "Authorization: " + authorization + "\r\n"};
    return client.request(HttpMethod::kGet, "/members", extra).value().status;
  };
  EXPECT_EQ(client.get("/members")->status, 200);
  enable_access_control(cluster_);
  EXPECT_EQ(client.get("/members")->status, 401);
  const TestUser user = add_user(node_, "app");
  EXPECT_EQ(status_with(user.bearer), 200);
  EXPECT_EQ(status_with(unknown_bearer()), 401);
  EXPECT_EQ(client.get("/members")->status, 401);
  const HttpExtra as_user{.header_lines = "Authorization: " + user.bearer + "\r\n"};
  EXPECT_EQ(client.request(HttpMethod::kGet, "/status", as_user)->status, 403);
  expect_ok(node_.client(), "DELETE /auth/users/app/tokens/" + user.token_id);
  EXPECT_EQ(status_with(user.bearer), 401);
}

// 256 descriptors allow 113 connections.
TEST_F(IoThreads, ConnectionLimitAppliesToAllThreadsTogether) {
  std::vector<Connection> clients;
  for (int i = 0; i < 150; ++i) clients.push_back(connect());
  ASSERT_TRUE(node_.logs("too many client connections"));
  EXPECT_TRUE(eventually([&] { return verdict(node_.client(), "GET /kv/a") == "503 overloaded"; }));
  EXPECT_EQ(verdict(node_.client(), "GET /livez"), "200");
  clients.clear();
  EXPECT_TRUE(eventually([&] { return verdict(node_.client(), "PUT /kv/a", "1") == "200"; }));
}

TEST_F(IoThreads, ShutdownEndsStreamsAndThreads) {
  std::vector<HttpClient> streams;
  for (const char* target : {"/watch?key=a", "/events"}) {
    ASSERT_TRUE(streams.emplace_back(node_.client()).send(HttpMethod::kGet, target));
    ASSERT_TRUE(streams.back().peek_until("id: "));
  }
  ASSERT_TRUE(node_.terminate());
  EXPECT_TRUE(node_.output().contains("stopped")) << node_.output();
  for (HttpClient& stream : streams) EXPECT_EQ(stream.receive().value().status, 200);
}

}  // namespace
}  // namespace anchor::cluster::io_threads_test
