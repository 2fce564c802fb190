#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "tests/cluster/harness/test_cluster.h"

// Users and their requests. A `request` is a method and a target: "GET /kv/a".
namespace anchor::cluster {

// Returns the answer, with errors in JSON; only the status if it is a stream of events. Without an
// answer, the status is 0 and the body is the reason.
HttpAnswer answer_to(HttpClient client, const std::string& request, const std::string& body = "",
                     const std::string& header_lines = "");
// Returns the status, followed by the error code if there is one: "200", "403 forbidden".
std::string verdict(const HttpAnswer& answer);
std::string verdict(HttpClient client, const std::string& request, const std::string& body = "",
                    const std::string& header_lines = "");
// Fails the test unless the status is 200. Returns the body if it is JSON.
nlohmann::json expect_ok(HttpClient client, const std::string& request,
                         const std::string& body = "");

inline constexpr const char* kUnauthenticated = "401 unauthenticated";
inline constexpr const char* kForbidden = "403 forbidden";
// The body of POST /auth/enable for a cluster without TLS.
inline constexpr const char* kInsecurePeers = R"({"insecure_peers": true})";

// Values of the header Authorization. `created` is the answer that contains a new token.
std::string bearer(const nlohmann::json& created);
std::string basic(const std::string& user, const std::string& password);
std::string unknown_bearer();

struct TestUser {
  std::string bearer;
  std::string token_id;
};

HttpAnswer request_level(const Node& node, int level);
// Repeats the request until all members have reported the level.
void raise_feature_level(const Node& node, int level);
// Adds the user "root" with the role "root".
TestUser add_root(const Node& node);
// Adds a user and a role of the same name. `role` is JSON.
TestUser add_user(const Node& node, const std::string& name, const std::string& role = "{}");
// Switches access control on. From then on, the clients of all nodes are root.
TestUser enable_access_control(const Cluster& cluster);
// Returns when all servers that serve have applied all acknowledged changes.
void wait_until_applied(const Cluster& cluster);

}  // namespace anchor::cluster
