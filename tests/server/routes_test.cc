#include "server/routes/routes.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "tests/server/routes_fixture.h"

// Rules for all routes: safe methods, caching, headers of bodies, EventSource, and errors.
namespace anchor::server::routes_test {
namespace {

// Caches may store some errors for any time unless the answer forbids it.
TEST(HttpRules, CacheableErrorsForbidStoring) {
  for (const auto& [method, target] :
       {std::pair(HttpMethod::kGet, "/nothing"), std::pair(HttpMethod::kPost, "/status")}) {
    EXPECT_TRUE(has_line(std::get<HttpResponse>(parse(method, target)), "Cache-Control: no-store"))
        << target;
  }
  EXPECT_TRUE(has_line(render(ReadDone{}, {}, kKnownLeader), "Cache-Control: no-store"));
  EXPECT_TRUE(has_line(render(RevisionCompacted{}, {}, kKnownLeader), "Cache-Control: no-store"));
}

// GET requests of web pages are not refused, so they must not be able to change the cluster.
TEST(HttpRules, GetChangesNothing) {
  for (const RequestKind& kind : request_kinds()) {
    std::string target(kind.route);
    if (const auto brace = target.find('{'); brace != target.npos) {
      target.replace(brace, target.find('}') - brace + 1, "1");
    }
    for (const char* query : {"", "?ttl=1h", "?token=1", "?prefix=a", "?key=a"}) {
      for (const HttpMethod method : {HttpMethod::kGet, HttpMethod::kHead}) {
        const ParsedRequest parsed = parse(method, target + query);
        EXPECT_FALSE(std::holds_alternative<raft::AdminRequest>(parsed)) << target;
        const auto* request = std::get_if<ReplicaRequest>(&parsed);
        if (request == nullptr) continue;
        const auto* lease = std::get_if<kv::LeaseQuery>(&request->body);
        EXPECT_TRUE(std::holds_alternative<Read>(request->body) ||
                    (lease != nullptr && !lease->keep_alive))
            << target;
      }
    }
  }
}

TEST(HttpRules, OnlyReadsAndWritesOfKeysMayOverlap) {
  using io::HttpOverlap;
  const auto overlap = [](HttpMethod method, std::string_view target) {
    return overlap_of({.method = method, .target = target});
  };
  for (const char* target : {"/kv/a", "/watch?key=a", "/status", "/nothing"}) {
    EXPECT_EQ(overlap(HttpMethod::kGet, target), HttpOverlap::kReads) << target;
  }
  EXPECT_EQ(overlap(HttpMethod::kPut, "/kv/a?cas=1"), HttpOverlap::kWrites);
  EXPECT_EQ(overlap(HttpMethod::kDelete, "/kv/?prefix=a"), HttpOverlap::kWrites);
  EXPECT_EQ(overlap(HttpMethod::kPost, "/txn"), HttpOverlap::kWrites);
  for (const char* target : {"/lock/a?ttl=1s", "/lease/7/keepalive", "/remove", "/nothing"}) {
    EXPECT_EQ(overlap(HttpMethod::kPost, target), HttpOverlap::kNone) << target;
  }
}

TEST(HttpRules, OptionsOfWholeServerAreRefused) {
  const auto response = std::get<HttpResponse>(parse(HttpMethod::kOther, "*"));
  EXPECT_EQ(response.status, 405);
  EXPECT_TRUE(has_line(response, "Allow: GET, HEAD, PUT, POST, DELETE"));
}

TEST(HttpRules, PartialValueIsRefused) {
  const Headers part{{"Content-Range", "bytes 5-10/11"}};
  for (const auto& [method, target] : {std::pair(HttpMethod::kPut, "/kv/a"),
                                       {HttpMethod::kPost, "/kv/a"},
                                       {HttpMethod::kPost, "/txn"},
                                       {HttpMethod::kPut, "/settings"},
                                       {HttpMethod::kPost, "/remove"}}) {
    const std::string answer = refusal(method, target, part, "{}");
    EXPECT_TRUE(answer.starts_with("400 ")) << target << answer;
    EXPECT_TRUE(answer.contains("Content-Range")) << target << answer;
  }
}

TEST(HttpRules, EncodedBodyIsRefusedUnlessCodingIsIdentity) {
  for (const auto& [method, target] :
       {std::pair(HttpMethod::kPut, "/kv/a"), {HttpMethod::kPost, "/txn"}}) {
    const std::string answer = refusal(method, target, {{"Content-Encoding", "gzip"}}, "{}");
    EXPECT_TRUE(answer.starts_with("415 ")) << answer;
    EXPECT_TRUE(answer.contains("'gzip'")) << answer;
    EXPECT_EQ(refusal(method, target, {{"Content-Encoding", "Identity"}}, "{}"), "accepted");
  }
}

TEST(HttpRules, EventSourceGetsRetryInsteadOf503) {
  const auto answer = [](std::string_view target, std::string_view accept) {
    const Headers headers{{"Accept", accept}};
    const HttpRequest request{.method = HttpMethod::kGet, .target = target, .headers = headers};
    return render_error(overloaded(), error_style(request));
  };
  for (const char* target : {"/watch?key=a", "/events"}) {
    const HttpResponse stream = answer(target, "text/event-stream");
    EXPECT_EQ(stream.status, 200) << target;
    EXPECT_TRUE(has_line(stream, "Content-Type: text/event-stream")) << target;
    EXPECT_TRUE(body_of(stream).starts_with(": overloaded: ")) << body_of(stream);
    EXPECT_TRUE(body_of(stream).ends_with("\nretry: 1000\n\n")) << body_of(stream);
    EXPECT_EQ(answer(target, "*/*").status, 503) << target;
  }
  EXPECT_EQ(answer("/kv/a", "text/event-stream").status, 503);
}

TEST(Routes, UnknownRoutesAndMethodsAreRefused) {
  for (const auto* target : {"/", "/kv", "/KV/a", "//kv/a", "/status/", "/metrics/", "/kv%2fa"}) {
    const auto response = std::get<HttpResponse>(parse(HttpMethod::kGet, target));
    EXPECT_EQ(response.status, 404) << target;
    EXPECT_EQ(nlohmann::json::parse(body_of(response))["code"], "not_found");
  }
  const auto other = std::get<HttpResponse>(parse(HttpMethod::kOther, "/kv/a"));
  EXPECT_EQ(other.status, 405);
  EXPECT_TRUE(has_line(other, "Allow: GET, HEAD, PUT, POST, DELETE"));
  for (const auto* target : {"/status", "/metrics", "/livez", "/readyz", "/health"}) {
    const auto response = std::get<HttpResponse>(parse(HttpMethod::kPost, target));
    EXPECT_EQ(response.status, 405) << target;
    EXPECT_TRUE(has_line(response, "Allow: GET, HEAD"));
  }
}

TEST(Routes, ErrorsDistinguishNotAppliedFromUnknown) {
  const AnswerOptions line{.writes = true};
  const AnswerOptions json{.writes = true, .error_style = ErrorStyle::kJson};

  const auto no_leader = render(NotApplied{Refusal::kNoLeader}, json, std::nullopt);
  EXPECT_EQ(no_leader.status, 503);
  EXPECT_TRUE(has_line(no_leader, "Retry-After: 1"));
  auto body = nlohmann::json::parse(body_of(no_leader));
  EXPECT_EQ(body["code"], "no_leader");
  EXPECT_EQ(body["outcome"], "not_applied");
  EXPECT_TRUE(body["leader"].is_null());
  EXPECT_EQ(body["retry_after_ms"], 500);

  const auto overloaded = render(NotApplied{Refusal::kOverloaded}, json, kKnownLeader);
  EXPECT_EQ(overloaded.status, 503);
  EXPECT_TRUE(has_line(overloaded, "X-Raft-Leader: n1"));
  body = nlohmann::json::parse(body_of(overloaded));
  EXPECT_EQ(body["code"], "overloaded");
  EXPECT_EQ(body["leader"]["id"], "n1");
  EXPECT_EQ(body["leader"]["http_address"], "10.0.0.1:8001");

  const auto unknown = render(OutcomeUnknown{}, json, kKnownLeader);
  EXPECT_EQ(unknown.status, 504);
  EXPECT_FALSE(unknown.header_lines.contains("X-Raft-Leader"));
  EXPECT_EQ(nlohmann::json::parse(body_of(unknown))["outcome"], "unknown");
  EXPECT_EQ(body_of(render(OutcomeUnknown{}, line, kKnownLeader)),
            "unknown_outcome: the write may or may not be applied, now or later\n");
  // A read changes nothing, so its outcome is never unknown.
  EXPECT_EQ(render(OutcomeUnknown{}, AnswerOptions{}, kKnownLeader).status, 503);
}

TEST(Routes, KvErrorIsOneLineUnlessClientAcceptsJson) {
  const auto is_json = [](std::string_view accept) {
    return refusal(HttpMethod::kGet, "/kv/", {{"Accept", accept}}).contains("{\"error\":");
  };
  EXPECT_TRUE(is_json("application/json"));
  EXPECT_TRUE(is_json("text/html, Application/JSON ;q=0.5"));
  EXPECT_FALSE(is_json("*/*"));
  EXPECT_FALSE(is_json("application/jsonp"));
  EXPECT_EQ(render_refusal({413, "too_large", "no"}, nullptr).status, 413);
  EXPECT_EQ(body_of(render_refusal({413, "too_large", "no"}, nullptr)), "too_large: no\n");
  const Headers json = {{"Accept", "application/json"}};
  const HttpRequest partial{.target = "/kv/a", .headers = json};
  EXPECT_EQ(body_of(render_refusal({413, "too_large", "no"}, &partial)),
            "{\"error\":\"a value has at most 1048576 bytes\",\"code\":\"too_large\","
            "\"outcome\":\"not_applied\",\"leader\":null}\n");
}

TEST(Routes, EachOutcomeHasStatusAndCode) {
  struct Case {
    kv::CommandResult result;
    int status;
    const char* code;
  };
  const Case cases[] = {{kv::OverQuota{}, 507, "no_space"},
                        {kv::SessionUnknown{}, 404, "not_found"},
                        {kv::SessionExpired{}, 410, "session_expired"},
                        {kv::SessionOutOfOrder{4}, 409, "session_order"},
                        {kv::SessionsFull{}, 429, "overloaded"},
                        {kv::ResultTooLarge{}, 413, "too_large"}};
  for (const Case& each : cases) {
    const HttpResponse response = render(WriteApplied{each.result}, {}, std::nullopt);
    EXPECT_EQ(response.status, each.status) << each.code;
    EXPECT_TRUE(body_of(response).starts_with(std::string(each.code) + ": ")) << each.code;
  }
}

}  // namespace
}  // namespace anchor::server::routes_test
