#pragma once

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tests/cluster/harness/load.h"
#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster {

// A few servers. The first one bootstraps a cluster, and some of the others join it.
class Membership : public testing::Test {
 protected:
  // Starts the first `count` servers: one that bootstraps a cluster, and others that join it.
  void grow(std::size_t count, const std::vector<std::string>& options = {}) {
    cluster_[0].start(options);
    ASSERT_TRUE(becomes_ready(cluster_[0]));
    for (std::size_t i = 1; i < count; ++i) {
      join(cluster_[i], options);
      ASSERT_TRUE(has_voters(cluster_[0], i + 1)) << cluster_[i].output();
    }
    for (std::size_t i = 0; i < count; ++i) ASSERT_TRUE(becomes_ready(cluster_[i]));
  }
  void join(Node& node, std::vector<std::string> options = {}) {
    options.insert(options.end(), {"--peers", cluster_[0].peer_address()});
    node.start(options);
  }

  static bool becomes_ready(const Node& node) {
    return fast_forward_until([&] { return node.is_ready(); });
  }
  // Returns the member with this ID as `asked` reports it; an empty object if `asked` does not know
  // it.
  static nlohmann::json member(const Node& asked, const std::string& id) {
    const auto known = members(asked);
    for (const auto& each : known.at("members")) {
      if (each.at("id") == id) return each;
    }
    return nlohmann::json::object();
  }
  static nlohmann::json members(const Node& asked) {
    const auto answer = asked.get("/members");
    if (!answer || answer->status != 200) return {{"members", nlohmann::json::array()}};
    return nlohmann::json::parse(answer->body);
  }
  static std::vector<std::string> voters(const Node& asked) {
    std::vector<std::string> ids;
    const auto known = members(asked);
    // During a change, some of these voters may be leaving.
    if (known.contains("change") && !known.at("change").is_null()) return ids;
    for (const auto& each : known.at("members")) {
      if (!each.at("learner").get<bool>()) ids.push_back(each.at("id").get<std::string>());
    }
    return ids;
  }
  static bool has_voters(const Node& asked, std::size_t count) {
    return fast_forward_until([&] { return voters(asked).size() == count; });
  }
  static HttpAnswer post(const Node& node, std::string_view path, const nlohmann::json& body) {
    const auto answer = post_json(node.client(), path, body);
    EXPECT_TRUE(answer) << answer.error().message;
    return answer ? *answer : HttpAnswer{};
  }
  // Waits for a leader and returns it. Unlike with Cluster::leader(), removed servers may still
  // run.
  Node& leader() {
    Node* found = nullptr;
    EXPECT_TRUE(fast_forward_until([&] {
      for (const auto& node : cluster_.nodes()) {
        if (!node->serves()) continue;
        const auto status = node->status();
        if (status && status->at("role") == "Leader") found = node.get();
      }
      return found != nullptr;
    }));
    return *found;
  }

  explicit Membership(std::size_t places = 4) : cluster_(places) {}

  Cluster cluster_;
};

inline std::size_t count_of(const std::string& text, const std::string& words) {
  std::size_t count = 0;
  for (auto at = text.find(words); at != text.npos; at = text.find(words, at + 1)) ++count;
  return count;
}

}  // namespace anchor::cluster
