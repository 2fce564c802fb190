#include "server/api/member_routes.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "core/raft/types/configuration.h"
#include "tests/server/routes_fixture.h"

namespace anchor::server::member_routes_test {
namespace {

using io::HttpHeader;
using io::HttpMethod;
using Json = nlohmann::json;

ParsedRequest parse(HttpMethod method, std::string_view target, std::string_view body,
                    const std::vector<HttpHeader>& headers = {}) {
  return parse_request(
      {.method = method, .target = target, .headers = headers, .body = Bytes::copy_of(body)});
}
raft::AdminRequest request(std::string_view target, std::string_view body) {
  return std::get<raft::AdminRequest>(parse(HttpMethod::kPost, target, body));
}

struct Refused {
  int status = 0;
  Json body{};
};
Refused refusal(std::string_view target, std::string_view body,
                const std::vector<HttpHeader>& headers = {}) {
  const auto parsed = parse(HttpMethod::kPost, target, body, headers);
  const auto* response = std::get_if<io::HttpResponse>(&parsed);
  if (response == nullptr) return {};
  return {response->status, Json::parse(std::get<std::string>(response->body))};
}
std::string error(std::string_view target, std::string_view body) {
  const Refused refused = refusal(target, body);
  EXPECT_EQ(refused.status, 400) << body;
  if (refused.status == 0) return "accepted";
  EXPECT_EQ(refused.body.at("success"), false);
  EXPECT_EQ(refused.body.at("code"), "bad_request");
  EXPECT_EQ(refused.body.at("outcome"), "not_applied");
  return refused.body.at("error").get<std::string>();
}

TEST(MemberRoutes, JoinHasIdAndAddresses) {
  const auto whole = request(
      "/join",
      R"({"id":"n4","address":"10.0.0.4:9001","http_address":"10.0.0.4:8001","learner":true})");
  EXPECT_EQ(std::get<raft::AddServer>(whole), (raft::AddServer{.id = raft::ServerId("n4"),
                                                               .address = "10.0.0.4:9001",
                                                               .http_address = "10.0.0.4:8001",
                                                               .join_token = 0,
                                                               .learner = true}));
  const auto written =
      request("/join", R"({"id":"n4","address":" http://N4:9001/","http_address":"N4:8001/"})");
  EXPECT_EQ(std::get<raft::AddServer>(written).address, "n4:9001");
  EXPECT_EQ(std::get<raft::AddServer>(written).http_address, "n4:8001");
  const auto least = request("/join", R"({"id":"n4","address":"[::1]:9001"})");
  EXPECT_EQ(std::get<raft::AddServer>(least).address, "[::1]:9001");
  EXPECT_FALSE(std::get<raft::AddServer>(least).learner);
}

TEST(MemberRoutes, OtherRequestsNameMember) {
  EXPECT_EQ(std::get<raft::RemoveServer>(request("/remove", R"({"id":"n4"})")),
            (raft::RemoveServer{raft::ServerId("n4"), false}));
  EXPECT_EQ(std::get<raft::RemoveServer>(request("/remove", R"({"id":"n4","force":true})")),
            (raft::RemoveServer{raft::ServerId("n4"), true}));
  EXPECT_EQ(std::get<raft::PromoteServer>(request("/promote", R"({"id":"n4"})")),
            raft::PromoteServer{raft::ServerId("n4")});
  EXPECT_EQ(std::get<raft::TransferLeadership>(request("/transfer", R"({"to":"n2"})")),
            raft::TransferLeadership{raft::ServerId("n2")});
}

TEST(MemberRoutes, TransferWithoutTargetAllowsAnyMember) {
  for (const auto* body : {"", "{}", R"({"to":null})", R"({"to":""})"}) {
    EXPECT_EQ(std::get<raft::TransferLeadership>(request("/transfer", body)),
              raft::TransferLeadership{})
        << body;
  }
}

TEST(MemberRoutes, ErrorNamesInvalidField) {
  EXPECT_TRUE(error("/join", "{").starts_with("the body is not valid JSON: line 1, column 2: "));
  EXPECT_EQ(error("/join", "[]"), "the body is not a JSON object: []");
  EXPECT_EQ(error("/join", ""), "the field 'id' is missing");
  EXPECT_EQ(error("/join", R"({"id":"n4"})"), "the field 'address' is missing");
  EXPECT_EQ(error("/remove", R"({"id":4})"), "the field 'id' is not a string: 4");
  EXPECT_EQ(error("/remove", R"({"id":"n4","force":1})"),
            "the field 'force' is neither true nor false: 1");
  EXPECT_EQ(error("/remove", R"({"id":"n4","froce":true})"), "the field 'froce' is unknown");
  EXPECT_TRUE(error("/promote", R"({"id":"no/name"})").starts_with("the field 'id': 'no/name'"));
  EXPECT_TRUE(
      error("/join", R"({"id":"n4","address":"nowhere"})").starts_with("the field 'address': "));
  EXPECT_EQ(error("/join", R"({"id":"n4","address":"0.0.0.0:9001"})"),
            "the field 'address': '0.0.0.0:9001' is a wildcard, not an address to connect to");
  const std::string long_address = std::string(300, 'a') + ":1";
  EXPECT_EQ(error("/join", R"({"id":"n4","address":")" + long_address + R"("})"),
            "the field 'address': this is not a valid host name");
  EXPECT_EQ(error("/join", R"({"id":"n4","address":"a\nb:1"})"),
            "the field 'address': 'a\nb:1' is not HOST:PORT");
  EXPECT_TRUE(error("/join", R"({"id":"n4","address":"a:1","http_address":"a"})")
                  .starts_with("the field 'http_address': "));
}

TEST(MemberRoutes, AcceptsJsonWithDefaultContentTypeOfCurl) {
  const auto status = [](std::string_view type) {
    return refusal("/remove", R"({"id":"n4"})", {{"Content-Type", type}}).status;
  };
  EXPECT_EQ(status("application/json"), 0);
  EXPECT_EQ(status("Application/JSON; charset=utf-8"), 0);
  EXPECT_EQ(status("application/x-www-form-urlencoded"), 0);
  EXPECT_EQ(status("text/xml"), 415);
  EXPECT_EQ(status("multipart/form-data; boundary=x"), 415);
}

TEST(MemberRoutes, RefusesParametersAndOtherMethods) {
  for (const auto* target : {"/remove?force=true", "/remove?a=1&a=2", "/remove?%zz"}) {
    const Refused refused = refusal(target, R"({"id":"n4"})");
    EXPECT_EQ(refused.status, 400) << target;
    EXPECT_EQ(refused.body.at("success"), false) << target;
  }
  for (const auto* target : {"/join", "/remove", "/promote", "/transfer"}) {
    const auto response = std::get<io::HttpResponse>(parse(HttpMethod::kGet, target, ""));
    EXPECT_EQ(response.status, 405);
    EXPECT_TRUE(response.header_lines.contains("Allow: POST\r\n"));
    const Json body = Json::parse(std::get<std::string>(response.body));
    EXPECT_EQ(body.at("success"), false);
    EXPECT_EQ(body.at("code"), "method_not_allowed");
  }
}

TEST(MemberRoutes, IncompleteRequestGetsErrorInSameFormat) {
  const io::HttpRequest partial{.method = HttpMethod::kPost, .target = "/join"};
  const auto response = render_refusal({413, "too_large", "no"}, &partial);
  EXPECT_EQ(response.status, 413);
  const Json body = Json::parse(std::get<std::string>(response.body));
  EXPECT_EQ(body.at("success"), false);
  EXPECT_EQ(body.at("code"), "too_large");
}

TEST(MemberRoutes, MembersCanOnlyBeRead) {
  EXPECT_TRUE(std::holds_alternative<MembersRequest>(parse(HttpMethod::kGet, "/members", "")));
  EXPECT_EQ(std::get<io::HttpResponse>(parse(HttpMethod::kPost, "/members", "")).status, 405);
  EXPECT_EQ(std::get<io::HttpResponse>(parse(HttpMethod::kGet, "/members?x=1", "")).status, 400);
}

// --- Answers ------------------------------------------------------------------------------------

const raft::AdminRequest kJoin =
    raft::AddServer{.id = raft::ServerId("n4"), .address = "a:1", .http_address = {}};
const raft::AdminRequest kPromote = raft::PromoteServer{raft::ServerId("n4")};

std::string text_of(const io::HttpResponse& response) {
  return std::get<std::string>(response.body);
}
Outcome refused(raft::AdminRefusal reason) {
  return AdminDone{raft::AdminRefused{reason, "because"}};
}
// Returns the status and the code of a refusal, such as "409 change_in_progress".
std::string answer(const raft::AdminRequest& request, const Outcome& outcome) {
  const io::HttpResponse response = render_admin(request, outcome, kKnownLeader);
  const Json json = Json::parse(text_of(response));
  EXPECT_EQ(json.at("success"), false);
  EXPECT_EQ(json.at("leader_hint"), kKnownLeader.http_address);
  EXPECT_EQ(json.at("outcome"), response.status == 504 ? "unknown" : "not_applied");
  EXPECT_EQ(json.at("leader").at("id"), "n1");
  return std::to_string(response.status) + " " + json.at("code").get<std::string>();
}

TEST(MemberAnswers, CompletedChangeIsSuccess) {
  const raft::ConfigurationChanged changed{raft::Index(7), nullptr};
  const auto response = render_admin(kJoin, AdminDone{changed}, kKnownLeader);
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(text_of(response),
            "{\"success\":true,\"leader_hint\":\"10.0.0.1:8001\",\"error\":null,"
            "\"leader\":{\"id\":\"n1\",\"http_address\":\"10.0.0.1:8001\"}}\n");
  const auto leaderless = render_admin(kJoin, AdminDone{changed}, std::nullopt);
  EXPECT_EQ(Json::parse(text_of(leaderless)).at("leader_hint"), nullptr);
}

TEST(MemberAnswers, EachRefusalHasCode) {
  EXPECT_EQ(answer(kJoin, refused(raft::AdminRefusal::kChangeInProgress)),
            "409 change_in_progress");
  EXPECT_EQ(answer(kJoin, refused(raft::AdminRefusal::kQuorumAtRisk)), "409 quorum_at_risk");
  EXPECT_EQ(answer(kJoin, refused(raft::AdminRefusal::kNotFound)), "404 not_found");
  EXPECT_EQ(answer(kJoin, NotApplied{Refusal::kNoLeader}), "503 no_leader");
  EXPECT_EQ(answer(kJoin, NotApplied{Refusal::kOverloaded}), "503 overloaded");
  EXPECT_EQ(answer(kJoin, OutcomeUnknown{}), "504 unknown_outcome");
}

TEST(MemberAnswers, NotReadyIs409ForPromotionsAnd503Otherwise) {
  EXPECT_EQ(answer(kPromote, refused(raft::AdminRefusal::kNotReady)), "409 not_ready");
  EXPECT_EQ(answer(kJoin, refused(raft::AdminRefusal::kNotReady)), "503 not_ready");
}

TEST(MemberAnswers, ListsMembersAndCurrentChange) {
  monitor::Members members{.cluster_id = "00000000000000ff"};
  members.members.push_back({.id = "n1",
                             .address = "10.0.0.1:9001",
                             .http_address = "10.0.0.1:8001",
                             .learner = false,
                             .leader = true});
  const Json still = Json::parse(text_of(render_members(members)));
  EXPECT_EQ(still, Json::parse(R"({"cluster_id":"00000000000000ff","members":[{"id":"n1",
      "address":"10.0.0.1:9001","http_address":"10.0.0.1:8001","learner":false,"leader":true}],
      "change":null})"));
  members.change = {.kind = "promote", .phase = "catching_up", .id = "n4", .progress = 0.5};
  const Json busy = Json::parse(text_of(render_members(members)));
  EXPECT_EQ(busy.at("change"),
            Json::parse(R"({"kind":"promote","phase":"catching_up","id":"n4","progress":0.5})"));
  EXPECT_FALSE(busy.contains("old_voters"));
}

TEST(MemberAnswers, NamesOldAndNewVotersDuringChange) {
  const monitor::Members members{.old_voters = {"n1", "n2", "n3"},
                                 .new_voters = {"n1", "n2", "n4"}};
  const Json json = Json::parse(text_of(render_members(members)));
  EXPECT_EQ(json.at("old_voters"), Json({"n1", "n2", "n3"}));
  EXPECT_EQ(json.at("new_voters"), Json({"n1", "n2", "n4"}));
}

}  // namespace
}  // namespace anchor::server::member_routes_test
