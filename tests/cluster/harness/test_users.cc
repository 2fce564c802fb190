#include "tests/cluster/harness/test_users.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"

namespace anchor::cluster {
namespace {

io::HttpMethod method_named(std::string_view name) {
  constexpr std::array kAll{io::HttpMethod::kGet, io::HttpMethod::kHead, io::HttpMethod::kPut,
                            io::HttpMethod::kPost, io::HttpMethod::kDelete};
  const auto found = std::ranges::find(kAll, name, io::method_name);
  ANCHOR_ASSERT(found != kAll.end(), "unknown method");
  return *found;
}

TestUser add_user_with_own_role(const Node& node, const std::string& name) {
  const nlohmann::json created =
      expect_ok(node.client(), "POST /auth/users/" + name, R"({"roles": [")" + name + "\"]}");
  return {bearer(created), created.at("token_id").dump()};
}

}  // namespace

HttpAnswer answer_to(HttpClient client, const std::string& request, const std::string& body,
                     const std::string& header_lines) {
  const std::size_t space = request.find(' ');
  const auto sent = client.send(method_named(request.substr(0, space)), request.substr(space + 1),
                                {"Accept: application/json\r\n" + header_lines, body});
  if (!sent) return {.body = sent.error().message};
  const auto head = client.peek_until("\r\n\r\n");
  if (!head) return {.body = head.error().message};
  if (head->contains("Content-Type: text/event-stream")) return {.status = 200};
  auto answer = client.receive();
  return answer ? *std::move(answer) : HttpAnswer{.body = answer.error().message};
}

std::string verdict(const HttpAnswer& answer) {
  if (answer.status == 0) return answer.body;
  std::string text = std::to_string(answer.status);
  if (answer.status < 400 || answer.body.empty()) return text;
  const auto error = nlohmann::json::parse(answer.body, nullptr, false);
  return text + " " +
         (error.is_object() ? error.value("code", "")
                            : answer.body.substr(0, answer.body.find(':')));
}

std::string verdict(HttpClient client, const std::string& request, const std::string& body,
                    const std::string& header_lines) {
  return verdict(answer_to(std::move(client), request, body, header_lines));
}

nlohmann::json expect_ok(HttpClient client, const std::string& request, const std::string& body) {
  const HttpAnswer answer = answer_to(std::move(client), request, body);
  EXPECT_EQ(answer.status, 200) << request << ": " << answer.body;
  return nlohmann::json::parse(answer.body, nullptr, false);
}

std::string bearer(const nlohmann::json& created) {
  return "Bearer " + created.at("token").get<std::string>();
}

std::string basic(const std::string& user, const std::string& password) {
  return "Basic " + base64(as_bytes(user + ":" + password));
}

std::string unknown_bearer() {
  return "Bearer anchor_" + std::string(64, 'e');
}

HttpAnswer request_level(const Node& node, int level) {
  return answer_to(node.client(), "PUT /settings", nlohmann::json{{"feature_level", level}}.dump());
}

void raise_feature_level(const Node& node, int level) {
  EXPECT_TRUE(fast_forward_until([&] { return request_level(node, level).status == 200; }))
      << request_level(node, level).body;
}

TestUser add_root(const Node& node) {
  return add_user_with_own_role(node, "root");
}

TestUser add_user(const Node& node, const std::string& name, const std::string& role) {
  expect_ok(node.client(), "PUT /auth/roles/" + name, role);
  return add_user_with_own_role(node, name);
}

TestUser enable_access_control(const Cluster& cluster) {
  const Node& leader = cluster.leader();
  TestUser root = add_root(leader);
  for (const auto& node : cluster.nodes()) node->access().authorization = root.bearer;
  expect_ok(leader.client(), "POST /auth/enable", kInsecurePeers);
  wait_until_applied(cluster);
  return root;
}

void wait_until_applied(const Cluster& cluster) {
  for (const auto& node : cluster.nodes()) {
    if (node->serves()) expect_ok(node->client(), "GET /auth");
  }
}

}  // namespace anchor::cluster
