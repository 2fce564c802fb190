#include "server/api/status_routes.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <variant>
#include <vector>

#include "core/base/released_texts.h"
#include "tests/server/routes_fixture.h"

namespace anchor::server::status_routes_test {
namespace {

nlohmann::json json_of(const NodeStatus& status) {
  return nlohmann::json::parse(std::get<std::string>(render_status(status).body));
}

TEST(StatusJson, EveryRoleHasItsName) {
  using Role = NodeStatus::Role;
  EXPECT_EQ(json_of({.role = Role::kLeader})["role"], "Leader");
  EXPECT_EQ(json_of({.role = Role::kFollower})["role"], "Follower");
  EXPECT_EQ(json_of({.role = Role::kCandidate})["role"], "Candidate");
  EXPECT_EQ(json_of({.role = Role::kLearner})["role"], "Learner");
}

TEST(StatusJson, UnknownLeaderIsNull) {
  EXPECT_TRUE(json_of({})["leader_id"].is_null());
  const auto known = json_of({.leader_id = "n2", .leader_http_address = "h:1"});
  EXPECT_EQ(known["leader_id"], "n2");
  EXPECT_EQ(known["leader_http_address"], "h:1");
}

TEST(StatusJson, FieldsKnownOnlyToLeaderAreNullElsewhere) {
  const auto peer = json_of({.peers = {{.id = "n2"}}})["peers"][0];
  EXPECT_TRUE(peer["match_index"].is_null());
  EXPECT_TRUE(peer["last_contact_ms"].is_null());
}

TEST(StatusJson, NumbersOf64BitsAreText) {
  const auto json = json_of({.digest = ~std::uint64_t{0}, .cluster_id = 1});
  EXPECT_EQ(json["digest"], "ffffffffffffffff");
  EXPECT_EQ(json["cluster_id"], "0000000000000001");
}

TEST(HealthText, HasOneLineForEachCheckInOrder) {
  const auto healthy = render_health({{"leader"}, {"log"}}, {});
  EXPECT_EQ(healthy.status, 200);
  EXPECT_EQ(body_of(healthy), "[+]leader ok\n[+]log ok\n");
}

TEST(HealthText, ListsEveryFailure) {
  const auto failing = render_health({{"leader", "none"}, {"log"}, {"disk", "slow"}}, {"log"});
  EXPECT_EQ(failing.status, 503);
  EXPECT_EQ(body_of(failing), "[-]leader none\n[+]log excluded\n[-]disk slow\n");
}

TEST(HealthText, KeepsReasonThatReleasedProgramsRead) {
  EXPECT_STREQ(released_text::kCatchingUp, "catching up");
  EXPECT_TRUE(released_text::says_catching_up(kLogBeingReplaced));
}

TEST(HealthText, ListsProblemsOfReadyServer) {
  const auto serving = render_health({{"leader"}, {"storage", "1.2 GiB left", true}}, {});
  EXPECT_EQ(serving.status, 200);
  EXPECT_EQ(body_of(serving), "[+]leader ok\n[-]storage 1.2 GiB left\n");
}

TEST(HealthText, RefusesToExcludeUnknownCheck) {
  const auto refused = render_health({{"leader"}}, {"leader", "laeder"});
  EXPECT_EQ(refused.status, 400);
  EXPECT_TRUE(body_of(refused).contains("'laeder'"));
}

TEST(HealthText, IsNeverCached) {
  EXPECT_TRUE(render_health({}, {}).header_lines.contains("Cache-Control: no-store\r\n"));
  EXPECT_TRUE(render_status({}).header_lines.contains("Cache-Control: no-store\r\n"));
}

TEST(StatusRoutes, StatusAndHealthRequestsAreParsed) {
  EXPECT_TRUE(std::holds_alternative<StatusRequest>(parse(HttpMethod::kGet, "/status")));
  EXPECT_TRUE(refusal(HttpMethod::kGet, "/status?x=1").starts_with("400 {"));
  const auto health = [](std::string_view target) {
    return std::get<HealthRequest>(parse(HttpMethod::kGet, target));
  };
  EXPECT_EQ(health("/livez").kind, HealthRequest::Kind::kLive);
  EXPECT_EQ(health("/readyz").kind, HealthRequest::Kind::kReady);
  EXPECT_EQ(health("/health").kind, HealthRequest::Kind::kReady);
  EXPECT_EQ(health("/readyz?exclude=leader,storage").excluded,
            (std::vector<std::string>{"leader", "storage"}));
  EXPECT_TRUE(refusal(HttpMethod::kGet, "/readyz?exclude=a&exclude=b").starts_with("400 {"));
  EXPECT_TRUE(refusal(HttpMethod::kGet, "/readyz?unknown=true").starts_with("400 {"));
}

TEST(Status, HasDocumentedFormat) {
  NodeStatus status{.node_id = "n1", .role = NodeStatus::Role::kLeader, .term = 3};
  status.leader_id = "n1";
  status.peers = {{.id = "n2",
                   .address = "a:1",
                   .http_address = "a:2",
                   .role = NodeStatus::Role::kLearner,
                   .connected = true,
                   .match_index = 7}};
  status.replication_lag = {{"n2", 4}};
  status.digest = 0xabc;
  status.cluster_id = 0xffffffffffffffff;
  const auto json = nlohmann::json::parse(body_of(render_status(status)));
  EXPECT_EQ(json["node_id"], "n1");
  EXPECT_EQ(json["role"], "Leader");
  EXPECT_EQ(json["leader_id"], "n1");
  EXPECT_TRUE(json["leader_http_address"].is_null());
  EXPECT_EQ(json["peers"][0]["role"], "Learner");
  EXPECT_EQ(json["peers"][0]["match_index"], 7);
  EXPECT_TRUE(json["peers"][0]["last_contact_ms"].is_null());
  EXPECT_EQ(json["replication_lag"]["n2"], 4);
  EXPECT_EQ(json["digest"], "0000000000000abc");
  EXPECT_EQ(json["cluster_id"], "ffffffffffffffff");
  const auto empty = nlohmann::json::parse(body_of(render_status({})));
  EXPECT_EQ(empty["peers"], nlohmann::json::array());
  EXPECT_EQ(empty["replication_lag"], nlohmann::json::object());
}

TEST(Health, FailsIfCheckFailsAndIsNotExcluded) {
  const std::vector<HealthCheck> checks = {{"loop"}, {"leader", "none for 3 s"}};
  const auto failing = render_health(checks, {});
  EXPECT_EQ(failing.status, 503);
  EXPECT_EQ(body_of(failing), "[+]loop ok\n[-]leader none for 3 s\n");
  const auto excluded = render_health(checks, {"leader"});
  EXPECT_EQ(excluded.status, 200);
  EXPECT_EQ(body_of(excluded), "[+]loop ok\n[+]leader excluded\n");
  EXPECT_EQ(render_health(checks, {"laeder"}).status, 400);
}

}  // namespace
}  // namespace anchor::server::status_routes_test
