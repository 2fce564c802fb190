#include "server/api/key_routes.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tests/server/routes_fixture.h"

namespace anchor::server::key_routes_test {
namespace {

TEST(KeyRoutes, KeyIsPathDecodedOnceWithoutNormalization) {
  EXPECT_EQ(key_of("/kv/a"), "a");
  EXPECT_EQ(key_of("/kv/a/b//c/"), "a/b//c/");
  EXPECT_EQ(key_of("/kv/../x"), "../x");
  EXPECT_EQ(key_of("/kv/a+b"), "a+b");
  EXPECT_EQ(key_of("/kv/a%20b%2Bc%2fd"), "a b+c/d");
  EXPECT_EQ(key_of("/kv/%2541"), "%41");
  EXPECT_EQ(key_of("/kv/%00%ff"), std::string("\0\xff", 2));
  EXPECT_EQ(key_of("/kv/a%3Fb?redirect=false"), "a?b");
  EXPECT_EQ(key_of("/kv//kv/"), "/kv/");
  EXPECT_EQ(key_of("/kv/" + std::string(4096, 'k')).size(), 4096U);
}

TEST(KeyRoutes, BadKeysAreRefused) {
  for (const auto* target : {"/kv/%", "/kv/%1", "/kv/a%zz", "/kv/%+1", "/kv/% 1", "/kv/%-1"}) {
    EXPECT_EQ(refusal(HttpMethod::kGet, target),
              "400 bad_key: the key has a bad percent-encoding\n")
        << target;
  }
  EXPECT_EQ(refusal(HttpMethod::kPut, "/kv/"), "400 bad_key: the key is empty\n");
  EXPECT_EQ(refusal(HttpMethod::kDelete, "/kv/"),
            "400 bad_key: the key is empty; to delete many keys, say which: ?prefix=, or start and "
            "end\n");
  EXPECT_EQ(refusal(HttpMethod::kGet, "/kv/"),
            "400 bad_key: the key is empty; to list keys, say which: ?prefix=, or start and end\n");
  EXPECT_EQ(refusal(HttpMethod::kGet, "/kv/" + std::string(4097, 'k')),
            "400 bad_key: a key has at most 4096 bytes\n");
}

TEST(KeyRoutes, WriteHasValueAndCondition) {
  const kv::Put plain = parse_put("/kv/a");
  EXPECT_EQ(plain.key, "a");
  EXPECT_EQ(plain.value.text(), "v");
  EXPECT_EQ(plain.condition, kv::Condition(kv::Always{}));
  EXPECT_FALSE(plain.want_previous);
  EXPECT_TRUE(parse_put("/kv/a?prev=true").want_previous);
  EXPECT_EQ(parse_put("/kv/a", {}, "").value.size(), 0U);
  EXPECT_TRUE(
      std::holds_alternative<kv::Command>(parse_kv(HttpMethod::kPost, "/kv/a", {}, "v").body));

  const kv::Condition at_five = kv::IfModRevision{kv::Revision(5)};
  EXPECT_EQ(parse_put("/kv/a?cas=5").condition, at_five);
  EXPECT_EQ(parse_put("/kv/a?cas=0").condition, kv::Condition(kv::IfAbsent{}));
  EXPECT_EQ(parse_put("/kv/a", {{"if-match", "\"5\""}}).condition, at_five);
  EXPECT_EQ(parse_put("/kv/a", {{"If-Match", "*"}}).condition, kv::Condition(kv::IfPresent{}));
  EXPECT_EQ(parse_put("/kv/a", {{"If-None-Match", "*"}}).condition, kv::Condition(kv::IfAbsent{}));
  EXPECT_EQ(parse_delete("/kv/a?cas=5&prev=true").condition, at_five);
  EXPECT_TRUE(parse_delete("/kv/a?prev=true").want_previous);
}

TEST(KeyRoutes, InvalidTtlErrorNamesRange) {
  for (const char* target : {"/kv/a?ttl=5", "/kv/a?ttl=500ms", "/kv/a?ttl=367d"}) {
    const std::string answer = refusal(HttpMethod::kPut, target);
    EXPECT_TRUE(answer.contains("from 1s to 366d")) << answer;
  }
}

TEST(KeyRoutes, InvalidParametersAreRefusedByName) {
  struct Case {
    HttpMethod method;
    std::string_view target;
    std::string_view answer;
  };
  const std::vector<Case> cases = {
      {HttpMethod::kGet, "/kv/a?x=1", "400 bad_parameter: the parameter 'x=1' is unknown to GET\n"},
      {HttpMethod::kGet, "/kv/a?cas=1",
       "400 bad_parameter: the parameter 'cas=1' is unknown to GET\n"},
      {HttpMethod::kGet, "/kv/a?prev=true",
       "400 bad_parameter: the parameter 'prev=true' is unknown to GET\n"},
      {HttpMethod::kPut, "/kv/a?consistency=linearizable",
       "400 bad_parameter: the parameter 'consistency=linearizable' is unknown to PUT\n"},
      {HttpMethod::kPut, "/kv/a?min_revision=1",
       "400 bad_parameter: the parameter 'min_revision=1' is unknown to PUT\n"},
      {HttpMethod::kGet, "/kv/a?min_revision=x",
       "400 bad_parameter: min_revision must be a number from 0 to 9007199254740991\n"},
      {HttpMethod::kGet, "/kv/a?consistency=stale&max_staleness=5",
       "400 bad_parameter: max_staleness: '5' is not a duration such as 300ms, 1.5s, 1h30m or "
       "1d\n"},
      {HttpMethod::kGet, "/kv/a?max_staleness=1s",
       "400 bad_parameter: max_staleness is for consistency=stale; other reads are never stale\n"},
      {HttpMethod::kGet, "/kv/a?consistency=lease&max_staleness=1s",
       "400 bad_parameter: max_staleness is for consistency=stale; other reads are never stale\n"},
      {HttpMethod::kGet, "/kv/a?consistency=linearisable",
       "400 bad_parameter: consistency must be linearizable, lease or stale\n"},
      {HttpMethod::kGet, "/kv/a?revision=0",
       "400 bad_parameter: revision must be a number from 1 to 9007199254740991\n"},
      {HttpMethod::kPut, "/kv/a?revision=3",
       "400 bad_parameter: the parameter 'revision=3' is unknown to PUT\n"},
      {HttpMethod::kPut, "/kv/a?ttl=3s&lease=7",
       "400 bad_parameter: a key has one lease: lease or ttl, not both\n"},
      {HttpMethod::kGet, "/kv/a?redirect=true&redirect=true",
       "400 bad_parameter: the parameter 'redirect=true' is given twice\n"},
      {HttpMethod::kPut, "/kv/a?cas=1&%63as=2",
       "400 bad_parameter: the parameter '%63as=2' is given twice\n"},
      {HttpMethod::kGet, "/kv/a?redirect",
       "400 bad_parameter: the parameter 'redirect' has no value\n"},
      {HttpMethod::kGet, "/kv/a?redirect=true&&",
       "400 bad_parameter: the parameter '' has no value\n"},
      {HttpMethod::kGet, "/kv/a?redirect=%4",
       "400 bad_parameter: the parameter 'redirect=%4' has a bad percent-encoding\n"},
      {HttpMethod::kGet, "/kv/a?redirect=yes",
       "400 bad_parameter: redirect must be true or false\n"},
      {HttpMethod::kPut, "/kv/a?prev=1", "400 bad_parameter: prev must be true or false\n"},
      {HttpMethod::kPut, "/kv/a?prev=", "400 bad_parameter: prev must be true or false\n"},
  };
  for (const Case& bad : cases) {
    EXPECT_EQ(refusal(bad.method, bad.target, {}, ""), bad.answer) << bad.target;
  }
  for (const std::string_view cas :
       {"", "-1", "%2B1", "x", "1x", " 1", "0x1", "9007199254740992", "18446744073709551617"}) {
    EXPECT_EQ(refusal(HttpMethod::kPut, "/kv/a?cas=" + std::string(cas)),
              "400 bad_parameter: cas must be a number from 0 to 9007199254740991; 0 means that "
              "the key must not exist\n");
  }
}

TEST(KeyRoutes, InvalidHeadersAreRefused) {
  const auto put = [](const Headers& headers, std::string_view target = "/kv/a") {
    return refusal(HttpMethod::kPut, target, headers);
  };
  const std::string bad_tags =
      "400 bad_request: If-Match and If-None-Match take *, or entity tags in double quotes: \"5\", "
      "\"7\"\n";
  for (const std::string_view tag :
       {"", "5", "\"", "*, \"5\"", "\"5\" \"6", "\"5\"6", "w/\"5\"", "**"}) {
    EXPECT_EQ(put({{"If-Match", tag}}), bad_tags) << tag;
    EXPECT_EQ(put({{"If-None-Match", tag}}), bad_tags) << tag;
  }
  const std::string two =
      "400 bad_request: a write has one condition: cas, If-Match or If-None-Match\n";
  EXPECT_EQ(put({{"If-Match", "*"}, {"If-None-Match", "*"}}), two);
  EXPECT_EQ(put({{"If-Match", "\"5\""}}, "/kv/a?cas=5"), two);
  const std::string half =
      "400 bad_request: Anchor-Session and Anchor-Sequence go together; one is missing\n";
  EXPECT_EQ(put({{"Anchor-Session", "1"}}), half);
  EXPECT_EQ(put({{"Anchor-Sequence", "1"}}), half);
  EXPECT_EQ(put({{"Anchor-Session", "x"}, {"Anchor-Sequence", "1"}}),
            "400 bad_request: Anchor-Session must be a session's id, a number from 1 to "
            "9007199254740991\n");
  EXPECT_EQ(put({{"Anchor-Session", "1"}, {"Anchor-Sequence", "0"}}),
            "400 bad_request: Anchor-Sequence must be a number from 1 to 9007199254740991\n");
  EXPECT_EQ(refusal(HttpMethod::kGet, "/kv/a", {{"Anchor-Session", "1"}, {"Anchor-Sequence", "1"}}),
            "400 bad_request: Anchor-Session is for writes: reads can be repeated without it\n");
  EXPECT_EQ(refusal(HttpMethod::kGet, "/kv/a", {{"X-Consistency", "Stale"}}),
            "400 bad_parameter: X-Consistency must be linearizable, lease or stale\n");
  EXPECT_EQ(refusal(HttpMethod::kGet, "/kv/a?consistency=lease", {{"X-Consistency", "stale"}}),
            "400 bad_parameter: consistency and X-Consistency differ\n");
  EXPECT_EQ(refusal(HttpMethod::kGet, "/kv/a", {}, "body"), "400 bad_request: GET takes no body\n");
  EXPECT_EQ(refusal(HttpMethod::kDelete, "/kv/a", {}, "body"),
            "400 bad_request: DELETE takes no body\n");
}

TEST(KeyRoutes, WriteReturnsRevision) {
  AnswerOptions answer{.writes = true};
  const auto put = render(WriteApplied{kv::PutDone{kv::Revision(7), {}}}, answer, kKnownLeader);
  EXPECT_EQ(put.status, 200);
  EXPECT_EQ(body_of(put), "OK\n");
  EXPECT_TRUE(has_line(put, "ETag: \"7\""));
  EXPECT_TRUE(has_line(put, "Anchor-Revision: 7"));
  EXPECT_FALSE(put.header_lines.contains("X-Raft-Leader"));

  answer.writes = true;
  const auto gone =
      render(WriteApplied{kv::DeleteDone{kv::Revision(8), true, {}}}, answer, kKnownLeader);
  EXPECT_EQ(body_of(gone), "OK\n");
  EXPECT_TRUE(has_line(gone, "Anchor-Deleted: 1"));
  const auto none =
      render(WriteApplied{kv::DeleteDone{kv::Revision(8), false, {}}}, answer, kKnownLeader);
  EXPECT_EQ(none.status, 200);
  EXPECT_TRUE(has_line(none, "Anchor-Deleted: 0"));
}

TEST(KeyRoutes, WriteReturnsPreviousValueOnRequest) {
  const AnswerOptions answer{.writes = true, .want_previous = true};
  const auto put =
      render(WriteApplied{kv::PutDone{kv::Revision(7), item("a", "old")}}, answer, kKnownLeader);
  EXPECT_EQ(body_of(put),
            "{\"revision\":7,\"prev\":{\"key\":\"a\",\"value\":\"old\",\"create_revision\":2,"
            "\"mod_revision\":5,\"version\":3,\"lease\":0}}\n");
  EXPECT_TRUE(has_line(put, "Content-Type: application/json"));
  EXPECT_EQ(body_of(render(WriteApplied{kv::PutDone{kv::Revision(7), {}}}, answer, kKnownLeader)),
            "{\"revision\":7,\"prev\":null}\n");
  const auto binary = nlohmann::json::parse(
      body_of(render(WriteApplied{kv::DeleteDone{kv::Revision(9), true, item("\xff", "\xfe")}},
                     {.writes = true, .want_previous = true}, kKnownLeader)));
  EXPECT_EQ(binary["deleted"], 1);
  EXPECT_EQ(binary["prev"]["key"], "/w==");
  EXPECT_EQ(binary["prev"]["key_encoding"], "base64");
  EXPECT_EQ(binary["prev"]["value"], "/g==");
  EXPECT_EQ(binary["prev"]["encoding"], "base64");
}

TEST(KeyRoutes, FailedConditionReturnsCurrentRevision) {
  const kv::ConditionFailed failed{kv::Revision(9), kv::Revision(5)};
  const auto line = render(WriteApplied{failed}, {.writes = true}, kKnownLeader);
  EXPECT_EQ(line.status, 412);
  EXPECT_EQ(body_of(line), "condition_failed: the key's revision is 5\n");
  EXPECT_TRUE(has_line(line, "ETag: \"5\""));
  EXPECT_TRUE(has_line(line, "Anchor-Revision: 9"));
  const auto absent = render(WriteApplied{kv::ConditionFailed{kv::Revision(9), {}}},
                             {.writes = true}, kKnownLeader);
  EXPECT_TRUE(has_line(absent, "ETag: \"0\""));
}

TEST(KeyRoutes, ReadReturnsExactValue) {
  const ReadDone done{item("a", "v\n"), kv::Revision(9), raft::Index(12)};
  const auto response = render(done, {}, kKnownLeader);
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(body_of(response), "v\n");
  for (const auto* line :
       {"Content-Type: text/plain; charset=utf-8", "X-Content-Type-Options: nosniff",
        "Content-Security-Policy: default-src 'none'; sandbox", "ETag: \"5\"", "Anchor-Revision: 9",
        "Anchor-Create-Revision: 2", "Anchor-Version: 3", "Anchor-Lease: 0",
        "X-Applied-Index: 12"}) {
    EXPECT_TRUE(has_line(response, line)) << line;
  }
  const auto binary =
      render(ReadDone{item("a", "\xff"), kv::Revision(9), raft::Index(12)}, {}, kKnownLeader);
  EXPECT_TRUE(has_line(binary, "Content-Type: application/octet-stream"));
}

TEST(KeyRoutes, MissingKeyIsNotFound) {
  const auto response = render(ReadDone{{}, kv::Revision(9), raft::Index(12)}, {}, std::nullopt);
  EXPECT_EQ(response.status, 404);
  EXPECT_EQ(body_of(response), "not_found: no such key\n");
  EXPECT_TRUE(has_line(response, "Anchor-Revision: 9"));
}

TEST(KeyRoutes, KnownValueIsNotSentAgain) {
  const ReadDone done{item("a", "v"), kv::Revision(9), raft::Index(12)};
  const auto status = [&](std::string_view tags) {
    const auto request = parse_kv(HttpMethod::kGet, "/kv/a", {{"If-None-Match", tags}});
    return render(done, request.answer, kKnownLeader).status;
  };
  EXPECT_EQ(status("\"5\""), 304);
  EXPECT_EQ(status("W/\"5\""), 304);
  EXPECT_EQ(status("\"4\" , \"5\""), 304);
  EXPECT_EQ(status("*"), 304);
  EXPECT_EQ(status("\"4\""), 200);
  EXPECT_EQ(status("\"abc\""), 200);
  EXPECT_EQ(status("5"), 200);
  const auto request = parse_kv(HttpMethod::kGet, "/kv/a", {{"If-None-Match", "*"}});
  const auto missing = render(ReadDone{}, request.answer, kKnownLeader);
  EXPECT_EQ(missing.status, 404);
}

TEST(KeyRoutes, RedirectRemovesOnlyItsOwnParameter) {
  const auto location = [](std::string_view target) {
    const auto request = parse_kv(HttpMethod::kPut, target, {}, "v");
    return render_redirect(request, kKnownLeader).header_lines;
  };
  EXPECT_TRUE(
      location("/kv/a%20b?redirect=true").contains("Location: http://10.0.0.1:8001/kv/a%20b\r\n"));
  EXPECT_TRUE(location("/kv/a?cas=5&redirect=true&prev=true")
                  .contains("Location: http://10.0.0.1:8001/kv/a?cas=5&prev=true\r\n"));
  EXPECT_TRUE(location("/kv/a?redirect=true").contains("X-Raft-Leader: n1\r\n"));
  EXPECT_FALSE(parse_kv(HttpMethod::kGet, "/kv/a?redirect=false").redirect_target);

  const auto request = parse_kv(HttpMethod::kGet, "/kv/a?redirect=true");
  EXPECT_EQ(render_redirect(request, std::nullopt).status, 503);
}

TEST(KeyRoutes, ReadsHaveConsistencyLevel) {
  const auto read = [](std::string_view target, const Headers& headers = {}) {
    return std::get<Read>(parse_kv(HttpMethod::kGet, target, headers).body);
  };
  EXPECT_EQ(read("/kv/a").consistency, Consistency::kLinearizable);
  EXPECT_EQ(read("/kv/a").min_revision, kv::Revision());
  EXPECT_EQ(read("/kv/a?consistency=linearizable").consistency, Consistency::kLinearizable);
  EXPECT_EQ(read("/kv/a?consistency=lease").consistency, Consistency::kLease);
  EXPECT_EQ(read("/kv/a", {{"x-consistency", "stale"}}).consistency, Consistency::kStale);
  EXPECT_EQ(read("/kv/a?consistency=stale", {{"X-Consistency", "stale"}}).consistency,
            Consistency::kStale);
  const Read bounded =
      read("/kv/a?max_staleness=500ms&min_revision=7", {{"X-Consistency", "stale"}});
  EXPECT_EQ(bounded.max_staleness, Duration(500ms));
  EXPECT_EQ(bounded.min_revision, kv::Revision(7));
}

TEST(KeyRoutes, StaleReadsReturnAgeOfData) {
  ReadDone done{item("a", "v"), kv::Revision(9), raft::Index(12), 1234us};
  EXPECT_TRUE(has_line(render(done, {}, kKnownLeader), "Anchor-Age-Ms: 2"))
      << "the age is rounded up";
  done.item = {};
  EXPECT_TRUE(has_line(render(done, {}, kKnownLeader), "Anchor-Age-Ms: 2"));
  done.age.reset();
  EXPECT_FALSE(has_line(render(done, {}, kKnownLeader), "Anchor-Age-Ms"));
}

TEST(KeyRoutes, FutureRevisionIsBadRequest) {
  const auto response =
      render(RevisionInFuture{kv::Revision(9), raft::Index(12)}, {}, std::nullopt);
  EXPECT_EQ(response.status, 400);
  EXPECT_EQ(body_of(response),
            "bad_parameter: the revision is in the future: the current revision is 9\n");
  EXPECT_TRUE(has_line(response, "Anchor-Revision: 9"));
}

}  // namespace
}  // namespace anchor::server::key_routes_test
