#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "core/base/text.h"
#include "tests/cluster/harness/saved_state.h"
#include "tests/cluster/harness/test_users.h"
#include "tests/core/base/sample_values.h"

// Clients of servers that compress their values must see what they have written.
namespace anchor::cluster::compressed_values_test {
namespace {

using nlohmann::json;
using Values = std::map<std::string, std::string>;

std::string encoded(std::string_view text) {
  return base64(as_bytes(text));
}
std::string decoded(const json& text) {
  return base64_decoded(text.get<std::string>()).value();
}

json etcd_call(const Node& node, const std::string& method, const json& request) {
  return expect_ok(node.client(), "POST /v3/kv/" + method, request.dump());
}

// Returns a stream's body up to the chunk that has `last`.
std::string stream_until(const Node& node, const std::string& target, const std::string& last,
                         const std::string& body = "") {
  HttpClient client = node.client();
  const auto method = body.empty() ? io::HttpMethod::kGet : io::HttpMethod::kPost;
  EXPECT_TRUE(client.send(method, target, {.body = body}));
  const std::string chunks = client.peek_until(last).value();
  std::string text;
  for (std::size_t at = chunks.find("\r\n\r\n") + 4; !text.contains(last);) {
    const std::size_t size = std::stoull(chunks.substr(at, 16), nullptr, 16);
    at = chunks.find('\n', at) + 1;
    text += chunks.substr(at, size);
    at += size + 2;
  }
  return text;
}

class CompressingCluster : public testing::Test {
 protected:
  // Together they are enough for a first dictionary.
  static constexpr std::uint64_t kKeys = 120;
  static constexpr std::size_t kSize = 10'000;

  void start(const std::vector<std::string>& options = {}) {
    ASSERT_TRUE(cluster_.start(options));
    for (std::uint64_t i = 0; i < kKeys; ++i) put(i % 3, "k/" + std::to_string(i), i);
  }
  void put(std::size_t node, const std::string& key, std::uint64_t seed) {
    expect_ok(cluster_[node].client(), "PUT /kv/" + key, values_[key] = json_value(kSize, seed));
  }
  static bool compresses(const Node& node, std::uint64_t count) {
    return compression_becomes(node, [&](const auto& state) { return state.items() == count; });
  }
  bool all_compress(std::uint64_t count) const {
    return std::ranges::all_of(cluster_.nodes(),
                               [&](const auto& node) { return compresses(*node, count); });
  }
  std::uint64_t revision() const {
    return expect_ok(cluster_[0].client(), "GET /kv/?prefix=&count=true").at("revision");
  }

  // Expects that both APIs list these values, now or at a past revision.
  static void expect_values(const Node& node, const Values& expected, std::uint64_t at = 0) {
    const std::string past = at == 0 ? "" : "&revision=" + std::to_string(at);
    const json own = expect_ok(node.client(), "GET /kv/?prefix=k/" + past);
    const json etcd = etcd_call(
        node, "range", {{"key", encoded("k/")}, {"range_end", encoded("k0")}, {"revision", at}});
    Values listed;
    for (const json& item : own.at("kvs")) listed[item.at("key")] = item.at("value");
    EXPECT_TRUE(listed == expected) << node.id();
    listed.clear();
    for (const json& item : etcd.at("kvs"))
      listed[decoded(item.at("key"))] = decoded(item.at("value"));
    EXPECT_TRUE(listed == expected) << node.id();
    EXPECT_TRUE(node.get("/kv/k/1?consistency=linearizable" + past)->body == expected.at("k/1"));
  }

  Cluster cluster_;
  Values values_;
};

TEST_F(CompressingCluster, BothApisReadWatchAndCompareWhatWasWritten) {
  start();
  ASSERT_TRUE(all_compress(kKeys));
  const Values before = values_;
  const std::uint64_t past = revision();
  const Node& node = cluster_.follower();
  put(1, "k/1", 1001);
  const std::string key = encoded("k/2");
  const std::string old = encoded(before.at("k/2"));
  const std::string value = encoded(values_["k/2"] = json_value(kSize, 1002));
  const json request{{"key", key}, {"value", value}, {"prev_kv", true}};
  const json swapped = etcd_call(
      node, "txn",
      {{"compare", json::array({json{{"key", key}, {"target", "VALUE"}, {"value", old}}})},
       {"success", json::array({json{{"request_put", request}}})}});
  EXPECT_TRUE(swapped.at("/responses/0/response_put/prev_kv/value"_json_pointer) == old);
  etcd_call(node, "put", {{"key", key}, {"ignore_value", true}});
  expect_ok(node.client(), "PUT /kv/k/end", values_["k/end"] = "the last");
  for (const auto& each : cluster_.nodes()) {
    expect_values(*each, values_);
    expect_values(*each, before, past);
  }
  const std::string own =
      stream_until(node, "/watch?prefix=k/&from=" + std::to_string(past + 1), "the last");
  const std::string events = own.substr(own.find("data: ") + 6);
  EXPECT_TRUE(json::parse(events.substr(0, events.find('\n'))).at("value") == values_.at("k/1"));
  const json watch{{"key", encoded("k/")},
                   {"range_end", encoded("k0")},
                   {"start_revision", past + 1},
                   {"prev_kv", true}};
  const std::string etcd =
      stream_until(node, "/v3/watch", encoded("the last"), json{{"create_request", watch}}.dump());
  EXPECT_TRUE(etcd.contains(value) && etcd.contains(old));
  EXPECT_TRUE(compresses(node, kKeys));
}

TEST_F(CompressingCluster, EtcdSortsByPlainValue) {
  start();
  ASSERT_TRUE(all_compress(kKeys));
  std::vector<std::string> sorted;
  for (const auto& [key, value] : values_) sorted.push_back(value);
  std::ranges::sort(sorted, std::greater());
  json request{{"key", encoded("k/")},
               {"range_end", encoded("k0")},
               {"limit", 30},
               {"sort_target", "VALUE"},
               {"sort_order", "DESCEND"}};
  for (const bool keys_only : {false, true}) {
    request["keys_only"] = keys_only;
    const json items = etcd_call(cluster_[1], "range", request).at("kvs");
    ASSERT_EQ(items.size(), 30U);
    for (std::size_t i = 0; i < items.size(); ++i) {
      EXPECT_TRUE(values_.at(decoded(items[i].at("key"))) == sorted[i]) << i;
      EXPECT_TRUE(items[i].value("value", "") == (keys_only ? "" : encoded(sorted[i]))) << i;
    }
  }
}

TEST_F(CompressingCluster, ValuesSurviveRestartAndReachJoiningMember) {
  start({"--snapshot-bytes", "64KiB"});
  ASSERT_TRUE(all_compress(kKeys));
  const Values before = values_;
  const std::uint64_t past = revision();
  for (std::uint64_t i = 0; i < 6; ++i) put(i % 3, "k/" + std::to_string(i), 1000 + i);
  for (const auto& node : cluster_.nodes()) node->kill();
  ASSERT_TRUE(cluster_.start({"--snapshot-bytes", "64KiB"}));
  Node& joiner = cluster_.add("n4");
  joiner.start({"--peers", cluster_[0].peer_address()});
  ASSERT_TRUE(cluster_.wait_until_ready());
  put(3, "k/joined", 2000);
  for (const auto& node : cluster_.nodes()) {
    expect_values(*node, values_);
    expect_values(*node, before, past);
  }
  EXPECT_TRUE(all_compress(kKeys + 1));
  EXPECT_TRUE(cluster_.wait_until_equal());
}

TEST_F(CompressingCluster, SwitchingOnCompressesOldValuesWithoutRevisionsOrEvents) {
  start({"--compression", "off"});
  ASSERT_TRUE(all_compress(0));
  const std::uint64_t before = revision();
  const std::string listed = cluster_[1].get("/kv/?prefix=")->body;
  HttpClient watch = cluster_[1].client();
  ASSERT_TRUE(watch.send(io::HttpMethod::kGet, "/watch?prefix=k/"));
  ASSERT_TRUE(watch.peek_until("\r\n\r\n"));
  expect_ok(cluster_[0].client(), "PUT /settings", R"({"compression": 1})");
  ASSERT_TRUE(all_compress(kKeys));
  EXPECT_EQ(revision(), before);
  EXPECT_TRUE(cluster_[1].get("/kv/?prefix=")->body == listed);
  expect_ok(cluster_[0].client(), "PUT /kv/k/end", "the last");
  const std::string events = watch.receive_until("the last").value().body;
  EXPECT_EQ(events.find("event: put"), events.rfind("event: put")) << events;
  EXPECT_TRUE(events.contains("event: put"));
}

TEST_F(CompressingCluster, SwitchingOffExpandsValuesAndSwitchingOnCompressesThemAgain) {
  start();
  ASSERT_TRUE(all_compress(kKeys));
  const std::uint64_t before = revision();
  expect_ok(cluster_[0].client(), "PUT /settings", R"({"compression": 0})");
  ASSERT_TRUE(all_compress(0));
  EXPECT_EQ(revision(), before);
  put(2, "k/plain", 1000);
  EXPECT_TRUE(all_compress(0));
  expect_values(cluster_[1], values_);
  expect_ok(cluster_[0].client(), "PUT /settings", R"({"compression": 1})");
  EXPECT_TRUE(all_compress(kKeys + 1));
  expect_values(cluster_[1], values_);
  EXPECT_EQ(revision(), before + 1);
}

TEST_F(CompressingCluster, IoThreadsCompressByTheRules) {
  start({"--io-threads", "2"});
  ASSERT_TRUE(all_compress(kKeys));
  const auto put_of = [](const std::string& key, std::uint64_t seed) {
    return json{
        {"request_put", {{"key", encoded(key)}, {"value", encoded(json_value(kSize, seed))}}}};
  };
  put(0, "k/own", 1);
  const json fails{{"key", encoded("absent")}, {"target", "VERSION"}, {"version", 5}};
  etcd_call(
      cluster_[1], "txn",
      {{"compare", json::array({fails})},
       {"success", json::array({put_of("k/twice", 2)})},
       {"failure", {put_of("k/twice", 3), put_of("k/once", 4), put_of("/registry/secrets/a", 5)}}});
  EXPECT_EQ(cluster_[2].get("/kv/k/own").value().body, json_value(kSize, 1));
  EXPECT_EQ(cluster_[2].get("/kv/k/twice").value().body, json_value(kSize, 3));
  EXPECT_EQ(cluster_[2].get("/kv/k/once").value().body, json_value(kSize, 4));
  EXPECT_TRUE(all_compress(kKeys + 3));
}

}  // namespace
}  // namespace anchor::cluster::compressed_values_test
