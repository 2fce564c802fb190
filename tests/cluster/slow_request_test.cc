#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster::slow_request_test {
namespace {

using io::HttpMethod;

const std::string kTraceId = "0123456789abcdef0fedcba987654321";
const std::string kSpanId = "00000000c0ffee42";
const std::string kTraced = "traceparent: 00-" + kTraceId + "-" + kSpanId + "-01\r\n";

// The parameter is the number of I/O threads.
class SlowRequests : public testing::TestWithParam<int> {
 protected:
  void SetUp() override {
    node_.start({"--io-threads", std::to_string(GetParam())});
    ASSERT_TRUE(cluster_.wait_until_ready());
  }
  std::vector<nlohmann::json> lines_of(const std::string& route) const {
    std::vector<nlohmann::json> lines;
    std::istringstream output(node_.output());
    for (std::string text; std::getline(output, text);) {
      const auto line = nlohmann::json::parse(text, nullptr, false);
      if (line.is_object() && line.value("route", "") == route) lines.push_back(line);
    }
    return lines;
  }
  bool logs_writes(std::size_t count) const {
    return eventually([&] { return lines_of("/kv/{key}").size() == count; });
  }

  const FastForward fast_;
  Cluster cluster_{1};
  Node& node_ = cluster_[0];
};

TEST_P(SlowRequests, AreLoggedWithTheirOwnTraceAndWithoutData) {
  node_.disk().delay_syncs(510ms);
  HttpClient client = node_.client();
  const HttpExtra traced{kTraced + "Authorization: Bearer hidden\r\n", "hidden"};
  ASSERT_EQ(client.request(HttpMethod::kPut, "/kv/hidden", traced)->status, 200);
  ASSERT_EQ(client.request(HttpMethod::kDelete, "/kv/a", {"traceparent: hidden\r\n"})->status, 200);
  ASSERT_TRUE(logs_writes(2)) << node_.output();
  const auto lines = lines_of("/kv/{key}");
  EXPECT_EQ(lines[0].at("event"), "slow_request");
  EXPECT_EQ(lines[0].at("method"), "PUT");
  EXPECT_EQ(lines[0].at("status"), 200);
  EXPECT_GE(lines[0].at("duration_ms"), 500);
  EXPECT_GT(lines[0].at("disk_ms"), 0);
  EXPECT_EQ(lines[0].value("queue_ms", 0) + lines[0].value("disk_ms", 0) +
                lines[0].value("network_ms", 0),
            lines[0].at("waiting_ms"));
  EXPECT_TRUE(lines[0].value("client", "").starts_with("127.0.0.1:"));
  EXPECT_EQ(lines[0].at("trace_id"), kTraceId);
  EXPECT_EQ(lines[0].at("span_id"), kSpanId);
  EXPECT_FALSE(lines[1].contains("trace_id"));
  EXPECT_FALSE(node_.output().contains("hidden"));
}

TEST_P(SlowRequests, FollowTheOption) {
  for (const std::string threshold : {"0", "20ms"}) {
    node_.kill();
    node_.start({"--io-threads", std::to_string(GetParam()), "--slow-request", threshold});
    ASSERT_TRUE(cluster_.wait_until_ready());
    node_.disk().delay_syncs(20ms);
    ASSERT_EQ(node_.put("/kv/a", "1")->status, 200);
    ASSERT_TRUE(node_.status());
  }
  EXPECT_TRUE(logs_writes(1)) << node_.output();
}

TEST_P(SlowRequests, AreLoggedIfClientHasGivenUp) {
  node_.disk().delay_syncs(510ms);
  ASSERT_TRUE(node_.client().send(HttpMethod::kPut, "/kv/a", {kTraced, "1"}));
  EXPECT_TRUE(node_.logs(kTraceId));
}

TEST_P(SlowRequests, DoNotIncludeWatchesLockWaitsOrFastRequests) {
  HttpClient watcher = node_.client();
  ASSERT_TRUE(watcher.send(HttpMethod::kGet, "/watch?key=a&from=1"));
  ASSERT_EQ(node_.request(HttpMethod::kPost, "/lock/l?ttl=10m")->status, 200);
  ASSERT_EQ(node_.request(HttpMethod::kPost, "/lock/l?ttl=10m&wait=600ms")->status, 409);
  ASSERT_EQ(node_.put("/kv/a", "1")->status, 200);
  ASSERT_TRUE(watcher.receive_until("event: put"));
  ASSERT_EQ(node_.get("/livez")->status, 200);
  ASSERT_TRUE(node_.terminate());
  for (const char* route : {"/watch", "/lock/{name}", "/livez"}) {
    EXPECT_TRUE(lines_of(route).empty()) << node_.output();
  }
}

INSTANTIATE_TEST_SUITE_P(IoThreads, SlowRequests, testing::Values(0, 2));

}  // namespace
}  // namespace anchor::cluster::slow_request_test
