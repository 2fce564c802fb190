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

nlohmann::json json_of(const monitor::Status& status) {
  return nlohmann::json::parse(std::get<std::string>(render_status(status).body));
}

TEST(StatusJson, EveryRoleHasItsName) {
  using monitor::Role;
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
  const auto json = json_of(status_without_node("n1"));
  EXPECT_EQ(json["digest"], "0000000000000000");
  EXPECT_EQ(json["cluster_id"], "0000000000000000");
}

// Has every field, in the order of the answer.
constexpr const char* kFullStatus = R"({"node_id":"n1","role":"Candidate","term":1,
  "commit_index":2,"applied_index":3,"leader_id":"n2","leader_http_address":"",
  "no_leader":{"reason":"a","missing_votes":["n3"]},
  "peers":[{"id":"n2","address":"a:1","http_address":"a:2","role":"Leader","connected":false,
    "reachable":false,"blocked":true,"round_trip_us":4,"match_index":0,"last_contact_ms":5,
    "replication":{"state":"probe","in_flight":6,"sent_bytes":7,"total_bytes":8}}],
  "replication_lag":{"n2":9},"revision":10,"digest":"ffffffffffffffff","state_trusted":false,
  "history_contradicts":true,"short_of_disk":true,"short_of_memory":true,
  "write_trouble":"over_quota","overloaded_by":"user a","slow_disk":true,"disk_stall_ms":11,
  "fsync_p99_us":12,"commit_p99_us":13,
  "timing":{"configured_timeout_ms":14,"election_timeout_ms":15,"vote_wait_ms":16,
    "loop_lag_us":17,"starved":true,"recent_elections":18},
  "leader_priority":19,"writes":{"count":20,"p50_us":21,"p99_us":22},
  "reads":{"count":23,"p50_us":24,"p99_us":25},"keys":26,"store_bytes":27,"quota_bytes":28,
  "stored_bytes":29,"memory_holds_bytes":30,"uptime_ms":31,"version":"0.5.0","build_commit":"b",
  "cluster_id":"0000000000000001","boot":32,
  "scrub":{"passes":33,"read_bytes":34,"findings":35,"progress":0.5},"takeover":"c",
  "repairs":{"ongoing":"d","recent":36,"last":null,"only_doubts":true},
  "backups":[{"target":"e","age_ms":38,"age_limit_ms":37,"behind":true,"restorable":true,
    "report_age_ms":39}],
  "warnings":[{"text":"f","next":"g","chosen":true}],
  "tls":{"transition":true,"plain_peers":["n2"],"plain_clients":["h"]}})";

TEST(StatusJson, EveryFieldIsReadAndWrittenBack) {
  EXPECT_EQ(monitor::status_json(monitor::parse_status(kFullStatus).value()),
            io::Json::parse(kFullStatus));
}

TEST(StatusJson, RareFieldsAreAbsentWhileEmpty) {
  const auto json = json_of({.peers = {{}}});
  for (const char* name : {"no_leader", "history_contradicts", "short_of_memory", "write_trouble",
                           "overloaded_by", "disk_stall_ms", "timing", "leader_priority", "scrub",
                           "takeover", "repairs", "backups", "warnings", "tls", "diagnosis"})
    EXPECT_FALSE(json.contains(name)) << name;
  EXPECT_FALSE(json["peers"][0].contains("blocked"));
}

TEST(StatusJson, ReaderSkipsFieldsOfOtherTypes) {
  const auto status = monitor::parse_status(R"({"node_id":"n1","role":"New","term":-1,"timing":1,
      "peers":[1,{"id":"n2"}],"uptime_ms":18446744073709551615,"new":1})");
  ASSERT_TRUE(status);
  EXPECT_EQ(status->term, 0U);
  EXPECT_FALSE(status->timing);
  EXPECT_EQ(status->peers.size(), 1U);
  EXPECT_EQ(status->uptime_ms, io::kLastNumber);
  EXPECT_FALSE(monitor::parse_status("[]"));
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
  monitor::Status status{.id = "n1", .role = monitor::Role::kLeader, .term = 3};
  status.leader_id = "n1";
  status.peers = {{.id = "n2",
                   .address = "a:1",
                   .http_address = "a:2",
                   .role = monitor::Role::kLearner,
                   .connected = true,
                   .match_index = 7}};
  status.replication_lag = {{"n2", 4}};
  status.digest = "0000000000000abc";
  status.cluster_id = "ffffffffffffffff";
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
