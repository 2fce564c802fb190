#pragma once

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "io/http/http_output.h"
#include "server/routes/routes.h"

// Helpers for tests of the routes.
namespace anchor::server {

using io::HttpHeader;
using io::HttpMethod;
using io::HttpRequest;
using io::HttpResponse;
using Headers = std::vector<HttpHeader>;

inline constexpr auto kGet = HttpMethod::kGet;
inline constexpr auto kHead = HttpMethod::kHead;
inline constexpr auto kPut = HttpMethod::kPut;
inline constexpr auto kPost = HttpMethod::kPost;
inline constexpr auto kDelete = HttpMethod::kDelete;
inline constexpr auto kOther = HttpMethod::kOther;

inline ParsedRequest parse(HttpMethod method, std::string_view target, const Headers& headers = {},
                           std::string_view body = {}) {
  return parse_request(
      {.method = method, .target = target, .headers = headers, .body = Bytes::copy_of(body)});
}

inline ReplicaRequest parse_kv(HttpMethod method, std::string_view target,
                               const Headers& headers = {}, std::string_view body = {}) {
  return std::get<ReplicaRequest>(parse(method, target, headers, body));
}
inline kv::Put parse_put(std::string_view target, const Headers& headers = {},
                         std::string_view body = "v") {
  return std::get<kv::Put>(
      std::get<kv::Command>(parse_kv(HttpMethod::kPut, target, headers, body).body).body);
}
inline kv::Delete parse_delete(std::string_view target, const Headers& headers = {}) {
  return std::get<kv::Delete>(
      std::get<kv::Command>(parse_kv(HttpMethod::kDelete, target, headers).body).body);
}
inline std::string key_of(std::string_view target) {
  return std::get<std::string>(std::get<Read>(parse_kv(HttpMethod::kGet, target).body).of);
}

// Returns the status and the body of an error, such as "400 bad_key: ..."; or "accepted".
inline std::string refusal(HttpMethod method, std::string_view target, const Headers& headers = {},
                           std::string_view body = {}) {
  const auto parsed = parse(method, target, headers, body);
  const auto* response = std::get_if<HttpResponse>(&parsed);
  if (response == nullptr) return "accepted";
  return std::to_string(response->status) + " " + std::get<std::string>(response->body);
}

inline std::string body_of(const HttpResponse& response) {
  if (const auto* text = std::get_if<std::string>(&response.body)) return *text;
  const auto& item = std::get<kv::ItemRef>(response.body);
  return item->copy_of_value();
}
inline bool has_line(const HttpResponse& response, std::string_view line) {
  return ("\r\n" + response.header_lines).contains("\r\n" + std::string(line) + "\r\n");
}

inline kv::ItemRef item(std::string_view key, std::string_view value) {
  return kv::Item::create(key, as_bytes(value),
                          {.create_revision = kv::Revision(2),
                           .mod_revision = kv::Revision(5),
                           .version = 3,
                           .lease = kv::LeaseId(0)});
}

inline const LeaderInfo kKnownLeader{"n1", "10.0.0.1:8001"};

// Returns the answer to the request if it has this outcome.
inline HttpResponse answer(HttpMethod method, std::string_view target, const Outcome& outcome) {
  return render(outcome, parse_kv(method, target).answer, kKnownLeader);
}
inline void expect_error(const HttpResponse& response, std::uint16_t status, std::string_view code,
                         std::string_view outcome = "not_applied") {
  EXPECT_EQ(response.status, status);
  EXPECT_TRUE(has_line(response, "Content-Type: application/json"));
  const auto body = nlohmann::json::parse(body_of(response));
  EXPECT_EQ(body.at("code"), code);
  EXPECT_EQ(body.at("outcome"), outcome);
}

// Returns the message in a JSON error that refusal() has returned.
inline std::string error_of(std::string_view refused) {
  const auto begin = refused.find("\"error\":\"") + 9;
  return std::string(refused.substr(begin, refused.find("\",\"code\"") - begin));
}

}  // namespace anchor::server
