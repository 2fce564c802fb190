#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <tuple>

#include "core/base/text.h"
#include "tests/server/bad_requests.h"

// Sends each route missing, repeated, malformed, too large and hostile parameters, headers and
// bodies. Each request is refused with the right status, and the message names the invalid part.
// tests/io and tests/cluster/bad_input_test.cc send input that is not valid HTTP.
namespace anchor::server::bad_input_test {
namespace {

const std::string kLongKey(4097, 'k');
const std::string kLongValue((1 << 20) + 1, 'v');
const std::string kManyParameters = [] {
  std::string target = "/kv/?";
  for (int i = 0; i <= 32; ++i) target += "p" + std::to_string(i) + "=1&";
  return target;
}();

TEST(BadInput, IsRefusedInKeys) {
  expect_refused({
      {kGet, "/kv/", {}, "", "400 bad_key", "?prefix="},
      {kPut, "/kv/", {}, "v", "400 bad_key", "the key is empty"},
      {kPost, "/kv/?prefix=a", {}, "v", "400 ", "prefix"},
      {kDelete, "/kv/", {}, "", "400 bad_key", "start and end"},
      {kGet, "/kv/%", {}, "", "400 bad_key", "percent-encoding"},
      {kGet, "/kv/%4", {}, "", "400 bad_key", "percent-encoding"},
      {kGet, "/kv/%zz", {}, "", "400 bad_key", "percent-encoding"},
      {kPut, "/kv/" + kLongKey, {}, "v", "400 bad_key", "4096"},
      {kGet, "/kv/?prefix=" + kLongKey, {}, "", "400 bad_parameter", "prefix"},
      {kGet, "/kv", {}, "", "404 ", "no such route"},
      {kGet, "/", {}, "", "404 ", "no such route"},
      {kGet, "/KV/a", {}, "", "404 ", "no such route"},
      {kGet, "/../kv/a", {}, "", "404 ", "no such route"},
      {kGet, "//kv/a", {}, "", "404 ", "no such route"},
  });
}

TEST(BadInput, RootLeadsOnlyBrowsersToTheConsole) {
  expect_refused({{kGet, "/", {{"Accept", "*/*"}}, "", "404 ", "no such route"}});
  const auto response = std::get<HttpResponse>(
      parse(kGet, "/", {{"Accept", "text/html,application/xhtml+xml,application/xml;q=0.9"}}));
  EXPECT_EQ(response.status, 307);
  EXPECT_TRUE(has_line(response, "Location: console"));
}

TEST(BadInput, IsRefusedInParametersOfReads) {
  expect_refused({
      {kGet, "/kv/a?consistency=fast", {}, "", "400 bad_parameter", "consistency"},
      {kGet, "/kv/a?consistency=", {}, "", "400 bad_parameter", "consistency"},
      {kGet, "/kv/a?consistancy=stale", {}, "", "400 bad_parameter", "consistancy"},
      {kGet, "/kv/a?consistency=stale&consistency=stale", {}, "", "400 bad_parameter", "consist"},
      {kGet, "/kv/a?Consistency=stale", {}, "", "400 bad_parameter", "Consistency"},
      {kGet, "/kv/a", {{"X-Consistency", "fast"}}, "", "400 bad_parameter", "X-Consistency"},
      {kGet,
       "/kv/a",
       {{"X-Consistency", "stale"}, {"X-Consistency", "stale"}},
       "",
       "400 bad_request",
       "X-Consistency"},
      {kGet, "/kv/a?max_staleness=1s", {}, "", "400 bad_parameter", "max_staleness"},
      {kGet, "/kv/a?consistency=stale&max_staleness=soon", {}, "", "400 ", "max_staleness"},
      {kGet, "/kv/a?consistency=stale&max_staleness=-1s", {}, "", "400 ", "max_staleness"},
      {kGet, "/kv/a?min_revision=-1", {}, "", "400 bad_parameter", "min_revision"},
      {kGet, "/kv/a?min_revision=9007199254740992", {}, "", "400 ", "min_revision"},
      {kGet, "/kv/a?revision=0", {}, "", "400 bad_parameter", "revision"},
      {kGet, "/kv/a?revision=1e3", {}, "", "400 bad_parameter", "revision"},
      {kGet, "/kv/a?revision=99999999999999999999999", {}, "", "400 ", "revision"},
      {kGet, "/kv/a?redirect=yes", {}, "", "400 bad_parameter", "redirect"},
      {kGet, "/kv/a?prefix=b", {}, "", "400 bad_parameter", "prefix"},
      {kGet, "/kv/a?cas=1", {}, "", "400 bad_parameter", "cas"},
      {kGet, "/kv/a?prev=true", {}, "", "400 bad_parameter", "prev"},
      {kGet, "/kv/a?x", {}, "", "400 bad_parameter", "x"},
      {kGet, "/kv/a?=1", {}, "", "400 bad_parameter", "'=1'"},
      {kGet, "/kv/a?a=%zz", {}, "", "400 bad_parameter", "'a=%zz'"},
      {kGet, "/kv/?prefix=a+b", {}, "", "400 bad_parameter", "a space as %20"},
      {kDelete, "/kv/?prefix=a+b", {}, "", "400 bad_parameter", "a plus sign as %2B"},
      {kGet, kManyParameters, {}, "", "400 bad_parameter", "32 parameters"},
      {kHead, "/kv/a?consistency=fast", {}, "", "400 bad_parameter", "consistency"},
      {kGet, "/kv/?prefix=a&limit=0", {}, "", "400 bad_parameter", "limit"},
      {kGet, "/kv/?prefix=a&limit=-1", {}, "", "400 bad_parameter", "limit"},
      {kGet, "/kv/?prefix=a&limit=many", {}, "", "400 bad_parameter", "limit"},
      {kGet, "/kv/?prefix=a&keys=1", {}, "", "400 bad_parameter", "keys"},
      {kGet, "/kv/?prefix=a&count=", {}, "", "400 bad_parameter", "count"},
      {kGet, "/kv/?prefix=a&reverse=TRUE", {}, "", "400 bad_parameter", "reverse"},
      {kGet, "/kv/?prefix=a&prefix=b", {}, "", "400 bad_parameter", "prefix"},
      {kGet, "/kv/a", {{"If-Match", "1"}}, "", "400 ", "If-Match"},
      {kGet, "/kv/a", {{"Anchor-Session", "1"}, {"Anchor-Sequence", "1"}}, "", "400 ", "Session"},
      {kGet, "/kv/a", {}, "a body", "400 ", "body"},
  });
}

TEST(BadInput, IsRefusedInWritesOfKeys) {
  expect_refused({
      {kPut, "/kv/a", {}, kLongValue, "413 too_large", "1048576"},
      {kPut, "/kv/a?cas=", {}, "v", "400 bad_parameter", "cas"},
      {kPut, "/kv/a?cas=-1", {}, "v", "400 bad_parameter", "cas"},
      {kPut, "/kv/a?cas=1&cas=1", {}, "v", "400 bad_parameter", "cas"},
      {kPut, "/kv/a?cas=1", {{"If-Match", "\"1\""}}, "v", "400 ", "one condition"},
      {kPut, "/kv/a", {{"If-Match", "1"}}, "v", "400 ", "If-Match"},
      {kPut, "/kv/a?ttl=1h", {{"If-Match", "\"1\", \"2\""}}, "v", "400 ", "ttl"},
      {kPut, "/kv/a", {{"If-Match", "*"}, {"if-match", "*"}}, "v", "400 ", "If-Match"},
      {kPut, "/kv/a", {{"If-None-Match", "1"}}, "v", "400 ", "If-None-Match"},
      {kPut, "/kv/a?prev=1", {}, "v", "400 bad_parameter", "prev"},
      {kPut, "/kv/a?consistency=stale", {}, "v", "400 bad_parameter", "consistency"},
      {kPut, "/kv/a?limit=1", {}, "v", "400 bad_parameter", "limit"},
      {kDelete, "/kv/a", {}, "a body", "400 ", "body"},
      {kDelete, "/kv/a?prefix=b", {}, "", "400 bad_parameter", "prefix"},
      {kDelete, "/kv/?start=a", {}, "", "400 bad_key", "start and end"},
      {kDelete, "/kv/?prefix=a&limit=1", {}, "", "400 bad_parameter", "limit"},
      {kDelete, "/kv/?prefix=a&count=true", {}, "", "400 bad_parameter", "count"},
      {kDelete, "/kv/?prefix=a&prev=true", {}, "", "400 bad_parameter", "prev"},
      {kDelete, "/kv/?prefix=a&cas=3", {}, "", "400 bad_parameter", "cas"},
      {kDelete, "/kv/?prefix=a", {{"If-Match", "*"}}, "", "400 ", "conditions"},
      {kOther, "/kv/a", {}, "", "405 method_not_allowed", "PUT"},
  });
}

TEST(BadInput, IsRefusedInSessions) {
  const auto with = [](std::string_view session, std::string_view sequence) {
    return Headers{{"Anchor-Session", session}, {"Anchor-Sequence", sequence}};
  };
  const Headers twice{{"Anchor-Session", "1"}, {"Anchor-Session", "2"}, {"Anchor-Sequence", "1"}};
  for (const auto& [method, target, body] :
       {std::tuple(kPut, "/kv/a", "v"), std::tuple(kDelete, "/kv/a", ""),
        std::tuple(kDelete, "/kv/?prefix=a", ""), std::tuple(kPost, "/txn", "{}")}) {
    expect_refused({
        {method, target, {{"Anchor-Session", "1"}}, body, "400 ", "Anchor-Sequence"},
        {method, target, {{"Anchor-Sequence", "1"}}, body, "400 ", "Anchor-Session"},
        {method, target, with("0", "1"), body, "400 ", "Anchor-Session"},
        {method, target, with("one", "1"), body, "400 ", "Anchor-Session"},
        {method, target, with("1", "0"), body, "400 ", "Anchor-Sequence"},
        {method, target, with("1", "-1"), body, "400 ", "Anchor-Sequence"},
        {method, target, with("1", "9007199254740992"), body, "400 ", "Anchor-Sequence"},
        {method, target, twice, body, "400 ", "Anchor-Session"},
    });
  }
  expect_refused({
      {kGet, "/session", {}, "", "405 ", "POST"},
      {kPost, "/session?ttl=1s", {}, "", "400 ", "ttl"},
      {kPost, "/session", {}, "{}", "400 ", "body"},
      {kPost, "/session", with("1", "1"), "", "400 ", "Anchor-Session"},
      {kPost, "/session/1", {}, "", "405 ", "DELETE"},
      {kDelete, "/session/", {}, "", "400 ", "''"},
      {kDelete, "/session/one", {}, "", "400 ", "one"},
      {kDelete, "/session/1/2", {}, "", "400 ", "1/2"},
      {kDelete, "/session/99999999999999999999", {}, "", "400 ", "9999"},
      {kDelete, "/session/1?force=true", {}, "", "400 ", "force"},
  });
}

TEST(BadInput, IsRefusedInTransactions) {
  const auto body = [](const std::string& text, std::string_view names,
                       std::string_view begins = "400 ") {
    return Bad{kPost, "/txn", {}, text, begins, names};
  };
  const auto put = [](const std::string& key) {
    return R"({"op":"put","key":")" + key + R"(","value":"v"})";
  };
  std::string many = put("k0");
  for (int i = 1; i < 4097; ++i) many += "," + put("k" + std::to_string(i));
  expect_refused({
      {kGet, "/txn", {}, "", "405 ", "POST"},
      {kPost, "/txn?x=1", {}, "{}", "400 ", "x"},
      {kPost, "/txn", {{"Content-Type", "text/xml"}}, "{}", "415 ", "application/json"},
      body("", "missing"),
      body("{", "JSON"),
      body("[]", "JSON object"),
      body("null", "JSON object"),
      body("{}{}", "JSON"),
      body(std::string(100'000, '['), "JSON"),
      body("{\"compare\":\"\xff\"}", "JSON"),
      body(R"({"sucess":[]})", "sucess"),
      body(R"({"success":{}})", "success"),
      body(R"({"success":[1]})", "success[0]"),
      body(R"({"success":[{}]})", "success[0].op"),
      body(R"({"success":[{"op":"touch","key":"a"}]})", "success[0].op"),
      body(R"({"success":[{"op":"put","value":"1"}]})", "success[0].key"),
      body(R"({"success":[{"op":"put","key":"a"}]})", "success[0].value"),
      body(R"({"success":[{"op":"put","key":1,"value":"1"}]})", "success[0].key"),
      body(R"({"success":[{"op":"put","key":"a","value":"1","ttl":1}]})", "success[0].ttl"),
      body(R"({"success":[{"op":"put","key":"a","value":"!","encoding":"base64"}]})", "value"),
      body(R"({"success":[{"op":"put","key":"a","value":"1","encoding":"hex"}]})", "encoding"),
      body(R"({"success":[{"op":"put","key":"","value":"1"}]})", "4096"),
      body(R"({"success":[{"op":"put","key":")" + kLongKey + R"(","value":"1"}]})", "4096"),
      body(R"({"success":[{"op":"delete"}]})", "success[0].key"),
      body(R"({"success":[{"op":"delete","key":"a","prefix":"b"}]})", "success[0].key"),
      body(R"({"success":[{"op":"get","key":"a","limit":0}]})", "success[0].limit"),
      body(R"({"success":[{"op":"get","key":"a","limit":1.5}]})", "success[0].limit"),
      body(R"({"failure":[{"op":"get","key":"a","reverse":"yes"}]})", "failure[0].reverse"),
      body(R"({"compare":[{"key":"a","target":"age","op":"=","value":1}]})", "compare[0].target"),
      body(R"({"compare":[{"key":"a","target":"version","op":"~","value":1}]})", "compare[0].op"),
      body(R"({"compare":[{"key":"a","target":"version","op":"="}]})", "compare[0].value"),
      body(R"({"compare":[{"key":"a","target":"version","op":"=","value":-1}]})", "value"),
      body(R"({"compare":[{"key":"a","target":"exists","op":"="}]})", "compare[0].value"),
      body(R"({"success":[],"success":[]})", "success"),
      body(R"({"success":[{"op":"put","op":"get","key":"a","value":"1"}]})", "op"),
      body(R"({"success":[)" + put("a") + "," + put("a") + "]}", "success[1]"),
      body(R"({"success":[{"op":"put","key":"a","value":")" + kLongValue + R"("}]})",
           "success[0].value", "413 "),
      body(R"({"success":[{"op":"put","key":"a","value":null}]})", "success[0].value"),
      body(R"({"success":[{"op":"delete","prefix":null}]})", "success[0].prefix"),
      body(R"({"success":[{"op":"get","start":"a","end":null}]})", "success[0].end"),
      body(R"({"compare":[{"key":"a","target":"exists","op":"=","value":null}]})", "value"),
      body(R"({"success":[{"op":"delete","start":"a"}]})", "success[0].start"),
      body(R"({"success":[)" + many + "]}", "4096"),
  });
}

TEST(BadInput, IsRefusedInSettings) {
  expect_refused({
      {kPost, "/settings", {}, "{}", "405 ", "PUT"},
      {kGet, "/settings?all=true", {}, "", "400 ", "all"},
      {kPut, "/settings", {}, "quota", "400 ", "JSON"},
      {kPut, "/settings", {}, R"({"quota":1})", "400 ", "quota"},
      {kPut, "/settings", {}, R"({"quota_bytes":-1})", "400 ", "quota_bytes"},
      {kPut, "/settings", {}, R"({"quota_bytes":"8GiB"})", "400 ", "quota_bytes"},
      {kPut, "/settings", {}, R"({"quota_bytes":1})", "400 ", "4096"},
      {kPut, "/settings", {}, R"({"quota_bytes":null})", "400 ", "quota_bytes"},
      {kPut, "/settings", {}, R"({"feature_level":99})", "400 ", "feature_level"},
      {kPut, "/settings", {}, R"({"session_count":1,"session_count":2})", "400 ", "session_count"},
      {kPut,
       "/settings",
       {{"Anchor-Session", "1"}, {"Anchor-Sequence", "1"}},
       "{}",
       "400 ",
       "keys"},
  });
}

TEST(BadInput, IsRefusedInRequestsOfOperators) {
  const Headers session{{"Anchor-Session", "1"}, {"Anchor-Sequence", "1"}};
  expect_refused({
      {kPost, "/status", {}, "", "405 ", "GET"},
      {kOther, "/status", {}, "", "405 ", "GET, HEAD"},
      {kGet, "/status", {}, "a body", "400 ", "body"},
      {kGet, "/status", session, "", "400 ", "Anchor-Session"},
      {kGet, "/status?verbose", {}, "", "400 ", "verbose"},
      {kDelete, "/members", {}, "", "405 ", "GET"},
      {kPut, "/readyz", {}, "", "405 ", "GET"},
      {kGet, "/readyz?exclud=log", {}, "", "400 ", "exclud"},
      {kGet, "/livez?exclude=log&exclude=disk", {}, "", "400 ", "exclude"},
      {kPost, "/health", {}, "", "405 ", "GET"},
      {kGet, "/snapshot", {}, "", "405 ", "POST"},
      {kPost, "/snapshot?wait=true", {}, "", "400 ", "wait"},
      {kPost, "/snapshot", {}, "{}", "400 ", "body"},
      {kPost, "/snapshot", session, "", "400 ", "Anchor-Session"},
      {kPost, "/backup", {}, "", "405 ", "GET"},
      {kHead, "/backup", {}, "", "405 ", "GET"},
      {kGet, "/backup?revision=3", {}, "", "400 ", "revision"},
      {kPut, "/metrics", {}, "", "405 ", "GET"},
      {kGet, "/metrics?name=up", {}, "", "400 ", "name"},
      {kGet, "/events?from=yesterday", {}, "", "400 ", "from"},
      {kGet, "/events?since=1", {}, "", "400 ", "since"},
      {kGet, "/join", {}, "", "405 ", "POST"},
      {kPost, "/join", {}, "", "400 ", "id"},
      {kPost, "/join", {}, R"({"id":"n4"})", "400 ", "address"},
      {kPost, "/join", {}, R"({"id":"","address":"h:1"})", "400 ", "id"},
      {kPost, "/join", {}, R"({"id":"a b","address":"h:1"})", "400 ", "id"},
      {kPost, "/join", {}, R"({"id":"n4","address":"nowhere"})", "400 ", "address"},
      {kPost, "/join", {}, R"({"id":"n4","address":"h:99999"})", "400 ", "address"},
      {kPost, "/join", {}, R"({"id":"n4","address":"h:1","learner":1})", "400 ", "learner"},
      {kPost, "/remove", {}, R"({"id":7})", "400 ", "id"},
      {kPost, "/remove", {}, R"({"id":"n1","force":"yes"})", "400 ", "force"},
      {kPost, "/remove", session, R"({"id":"n1"})", "400 ", "Anchor-Session"},
      {kPost, "/promote", {}, R"({})", "400 ", "id"},
      {kPost, "/transfer", {}, R"({"from":"n1"})", "400 ", "from"},
      {kPost, "/transfer?to=n1", {}, "{}", "400 ", "to"},
  });
}

// Keys are not normalized, so these paths are valid.
TEST(BadInput, DoesNotIncludeUnusualKeys) {
  const auto key = [](std::string_view target) { return key_of(target); };
  EXPECT_EQ(key("/kv/../kv/a"), "../kv/a");
  EXPECT_EQ(key("/kv/./a"), "./a");
  EXPECT_EQ(key("/kv//"), "/");
  EXPECT_EQ(key("/kv/a//b/"), "a//b/");
  EXPECT_EQ(key("/kv/%2e%2E%2f"), "../");
  EXPECT_EQ(key("/kv/%00"), std::string(1, '\0'));
  EXPECT_EQ(key("/kv/%25zz"), "%zz");
  EXPECT_EQ(key("/kv/a+b"), "a+b");
  EXPECT_EQ(key("/kv/%c3%a9"), "\xc3\xa9");
  EXPECT_EQ(key("/kv/%ff%fe"), "\xff\xfe");
  EXPECT_EQ(key("/kv/" + std::string(4096, 'k')).size(), 4096u);
}

// --- Leases, locks and watches ------------------------------------------------------------------

const Headers kSession{{"Anchor-Session", "1"}, {"Anchor-Sequence", "1"}};

// Invalid values of `ttl`.
constexpr std::string_view kNoTtl[] = {
    "",       "30",        "s",           "-1s",
    "%2B1s",  "1.5",       "30S",         "30s%20",
    "%2030s", "1s1s",      "0x1s",        "30s%00",
    "%ff",    "%0d%0a",    "367d",        "99999999999999999999s",
    "0s",     "0h",        "999ms",       "999999us",
    "8785h",  "31622401s", "1000000001s", "1000000000h"};
// Invalid lease ids, lock tokens and revisions.
constexpr std::string_view kNoNumber[] = {"",
                                          "0",
                                          "-1",
                                          "%2B1",
                                          "x",
                                          "1x",
                                          "%201",
                                          "1.0",
                                          "0x1",
                                          "1e3",
                                          "%00",
                                          "9007199254740992",
                                          "18446744073709551617"};

TEST(BadInput, DoesNotIncludeFractionsAndSumsOfUnits) {
  for (const char* target : {"/lease?ttl=1.5s", "/lease?ttl=1h30m", "/lease?ttl=1d12h",
                             "/lock/a?ttl=1.5m&wait=0.5s", "/lock/a?ttl=1d&wait=59m59s"}) {
    EXPECT_EQ(refusal(kPost, target, {}, ""), "accepted") << target;
  }
  EXPECT_EQ(refusal(kGet, "/kv/a?consistency=stale&max_staleness=1.5s", {}, ""), "accepted");
}

TEST(BadInput, IsRefusedInGrantsOfLeases) {
  for (const std::string_view ttl : kNoTtl) {
    expect_refused({{kPost, "/lease?ttl=" + std::string(ttl), {}, "", "400 ", "ttl"}});
  }
  expect_refused({
      {kPost, "/lease", {}, "", "400 ", "?ttl=30s"},
      {kPost, "/lease?", {}, "", "400 ", "?ttl=30s"},
      {kPost, "/lease?ttl", {}, "", "400 ", "'ttl' has no value"},
      {kPost, "/lease?ttl=30s&ttl=30s", {}, "", "400 ", "given twice"},
      {kPost, "/lease?ttl=30s&tt%6c=30s", {}, "", "400 ", "given twice"},
      {kPost, "/lease?TTL=30s", {}, "", "400 ", "TTL"},
      {kPost, "/lease?tll=30s", {}, "", "400 ", "tll"},
      {kPost, "/lease?ttl=30s&id=7", {}, "", "400 ", "id=7"},
      {kPost, "/lease?ttl=%zz", {}, "", "400 ", "percent-encoding"},
      {kPost, "/lease?ttl=" + std::string(10'000, '9'), {}, "", "400 ", "ttl"},
      {kPost, "/lease?ttl=30s", {}, R"({"id":7})", "400 ", "body"},
      {kPost, "/lease?ttl=30s", kSession, "", "400 ", "Anchor-Session"},
      {kPost, "/lease?ttl=30s", {{"Anchor-Session", "1"}}, "", "400 ", "Anchor-Sequence"},
      {kGet, "/lease?ttl=30s", {}, "", "400 ", "ttl is for POST"},
      {kHead, "/lease?ttl=30s", {}, "", "400 ", "ttl is for POST"},
      {kGet, "/lease?limit=3", {}, "", "400 ", "limit=3"},
      {kGet, "/lease", {}, "a body", "400 ", "body"},
      {kGet, "/lease", kSession, "", "400 ", "Anchor-Session"},
      {kPut, "/lease?ttl=30s", {}, "", "405 ", "GET, HEAD, POST"},
      {kDelete, "/lease", {}, "", "405 ", "GET, HEAD, POST"},
      {kOther, "/lease", {}, "", "405 ", "GET, HEAD, POST"},
      {kPost, "/leases?ttl=30s", {}, "", "404 ", "no such route"},
      {kPost, "/Lease?ttl=30s", {}, "", "404 ", "no such route"},
  });
}

TEST(BadInput, IsRefusedInRequestsForOneLease) {
  for (const HttpMethod method : {kGet, kHead, kPost, kDelete}) {
    const std::string end = method == kPost ? "/keepalive" : "";
    expect_refused({
        {method, "/lease/" + end, {}, "", "400 ", "'' is not a lease's id"},
        {method, "/lease/one" + end, {}, "", "400 ", "'one'"},
        {method, "/lease/-1" + end, {}, "", "400 ", "'-1'"},
        {method, "/lease/+1" + end, {}, "", "400 ", "'+1'"},
        {method, "/lease/1.0" + end, {}, "", "400 ", "'1.0'"},
        {method, "/lease/%31" + end, {}, "", "400 ", "'%31'"},
        {method, "/lease/1/2" + end, {}, "", "400 ", "'1/2'"},
        {method, "/lease/1/" + end, {}, "", "400 ", "'1/'"},
        {method, "/lease/1%00" + end, {}, "", "400 ", "'1%00'"},
        {method, "/lease/18446744073709551616" + end, {}, "", "400 ", "18446744073709551616"},
        {method, "/lease/" + std::string(5000, '1') + end, {}, "", "400 ", "111...'"},
        {method, "/lease/1" + end + "?ttl=30s", {}, "", "400 ", "ttl=30s"},
        {method, "/lease/1" + end + "?force=true", {}, "", "400 ", "force"},
        {method, "/lease/1" + end, {}, "a body", "400 ", "body"},
        {method, "/lease/1" + end, kSession, "", "400 ", "Anchor-Session"},
    });
  }
  expect_refused({
      {kPost, "/lease/1", {}, "", "405 ", "GET, HEAD, DELETE"},
      {kGet, "/lease/1/keepalive", {}, "", "405 ", "POST"},
      {kDelete, "/lease/1/keepalive", {}, "", "405 ", "POST"},
      {kPost, "/lease/keepalive", {}, "", "405 ", "GET, HEAD, DELETE"},
      {kGet, "/lease/keepalive", {}, "", "400 ", "'keepalive'"},
      {kPost, "/lease/1/keepalive/", {}, "", "405 ", "GET, HEAD, DELETE"},
      {kGet, "/lease/1/keepalive/", {}, "", "400 ", "'1/keepalive/'"},
      {kGet, "/lease/0", {}, "", "400 ", "'0'"},
      {kPost, "/lease/1/keepalive/keepalive", {}, "", "400 ", "'1/keepalive'"},
      {kPost, "/lease/1/KeepAlive", {}, "", "405 ", "GET, HEAD, DELETE"},
      {kPut, "/lease/1", {}, "", "405 ", "GET, HEAD, DELETE"},
      {kPut, "/lease/1/keepalive", {}, "", "405 ", "POST"},
  });
}

TEST(BadInput, IsRefusedInLeaseOfKey) {
  for (const std::string_view ttl : kNoTtl) {
    expect_refused({
        {kPut, "/kv/a?ttl=" + std::string(ttl), {}, "v", "400 bad_parameter: ttl", ""},
        {kPost, "/kv/a?ttl=" + std::string(ttl), {}, "v", "400 bad_parameter: ttl", ""},
    });
  }
  for (const std::string_view id : kNoNumber) {
    if (parse_number(id) > io::kLastNumber) continue;  // a client of etcd may choose this id
    expect_refused({
        {kPut, "/kv/a?lease=" + std::string(id), {}, "v", "400 bad_parameter", "lease's id"},
        {kPost, "/kv/a?lease=" + std::string(id), {}, "v", "400 bad_parameter", "lease's id"},
    });
  }
  expect_refused({
      {kPut, "/kv/a?ttl=30s&lease=1", {}, "v", "400 bad_parameter", "not both"},
      {kPut, "/kv/a?lease=1&ttl=30s", {}, "v", "400 bad_parameter", "not both"},
      {kPut, "/kv/a?lease=1&lease=1", {}, "v", "400 bad_parameter", "twice"},
      {kPut, "/kv/a?ttl=30s&ttl=30s", {}, "v", "400 bad_parameter", "twice"},
      {kPut, "/kv/a?Lease=1", {}, "v", "400 bad_parameter", "Lease=1"},
      {kPut, "/kv/?ttl=30s", {}, "v", "400 bad_key", "the key is empty"},
      {kGet, "/kv/a?lease=1", {}, "", "400 bad_parameter", "lease=1"},
      {kHead, "/kv/a?ttl=30s", {}, "", "400 bad_parameter", "ttl=30s"},
      {kDelete, "/kv/a?lease=1", {}, "", "400 bad_parameter", "lease=1"},
      {kDelete, "/kv/a?ttl=30s", {}, "", "400 bad_parameter", "ttl=30s"},
      {kDelete, "/kv/?prefix=a&lease=1", {}, "", "400 bad_parameter", "lease=1"},
      {kGet, "/kv/?prefix=a&ttl=30s", {}, "", "400 bad_parameter", "ttl=30s"},
  });
}

TEST(BadInput, IsRefusedInLeasesOfTransactions) {
  const auto refused = [](const std::string& operation, std::string_view names) {
    expect_refused({{kPost, "/txn", {}, R"({"success":[)" + operation + "]}", "400 ", names}});
  };
  for (const std::string_view lease : {"-1", "1.5", "1e300", "18446744073709551616", "null", "true",
                                       R"("7")", R"("30s")", "[7]", R"({"id":7})"}) {
    refused(R"({"op":"put","key":"a","value":"1","lease":)" + std::string(lease) + "}",
            "success[0].lease");
  }
  refused(R"({"op":"put","key":"a","value":"1","lease":7,"lease":7})", "lease");
  refused(R"({"op":"put","key":"a","value":"1","ttl":30})", "success[0].ttl");
  refused(R"({"op":"put","key":"a","value":"1","Lease":7})", "success[0].Lease");
  refused(R"({"op":"get","key":"a","lease":7})", "success[0].lease");
  refused(R"({"op":"delete","key":"a","lease":7})", "success[0].lease");
  expect_refused({{kPost, "/txn?lease=7", {}, "{}", "400 ", "lease=7"}});
}

TEST(BadInput, IsRefusedInNamesOfLocks) {
  for (const auto& [method, query] :
       {std::pair<HttpMethod, std::string>{kPost, "?ttl=10s"}, {kDelete, "?token=1"}}) {
    std::string encoded;
    for (int i = 0; i <= 4000; ++i) encoded += "%6e";
    expect_refused({
        {method, "/lock/" + query, {}, "", "400 ", "1 to 4000 bytes"},
        {method, "/lock/" + std::string(4001, 'n') + query, {}, "", "400 ", "1 to 4000 bytes"},
        {method, "/lock/" + encoded + query, {}, "", "400 ", "1 to 4000 bytes"},
        {method, "/lock/%" + query, {}, "", "400 ", "percent-encoding"},
        {method, "/lock/a%4" + query, {}, "", "400 ", "percent-encoding"},
        {method, "/lock/%zz" + query, {}, "", "400 ", "percent-encoding"},
        {method, "/lock" + query, {}, "", "404 ", "no such route"},
        {method, "/LOCK/a" + query, {}, "", "404 ", "no such route"},
        {method, "/lock/a" + query, {}, "a body", "400 ", "body"},
        {method, "/lock/a" + query, kSession, "", "400 ", "Anchor-Session"},
        {method, "/lock/a" + query + "&owner=me", {}, "", "400 ", "owner=me"},
    });
  }
  for (const HttpMethod method : {kGet, kHead, kPut, kOther}) {
    expect_refused({{method, "/lock/a?ttl=10s", {}, "", "405 ", "POST, DELETE"}});
  }
}

TEST(BadInput, IsRefusedInRequestsForLocks) {
  for (const std::string_view ttl : kNoTtl) {
    expect_refused({{kPost, "/lock/a?ttl=" + std::string(ttl), {}, "", "400 ", "ttl"}});
  }
  for (const std::string_view wait : {"", "5", "-1s", "1.5", "1d", "for%20ever", "%00", "3601s",
                                      "61m", "2h", "1h1us", "99999999999999999999s"}) {
    expect_refused({{kPost, "/lock/a?ttl=10s&wait=" + std::string(wait), {}, "", "400 ", "wait"}});
  }
  for (const std::string_view token : kNoNumber) {
    expect_refused({{kDelete, "/lock/a?token=" + std::string(token), {}, "", "400 ", "token"}});
  }
  expect_refused({
      {kPost, "/lock/a", {}, "", "400 ", "?ttl=10s"},
      {kPost, "/lock/a?wait=1s", {}, "", "400 ", "?ttl=10s"},
      {kPost, "/lock/a?ttl=10s&ttl=10s", {}, "", "400 ", "twice"},
      {kPost, "/lock/a?ttl=10s&wait=1s&wait=1s", {}, "", "400 ", "twice"},
      {kPost, "/lock/a?ttl=10s&wait", {}, "", "400 ", "'wait' has no value"},
      {kPost, "/lock/a?ttl=10s&Wait=1s", {}, "", "400 ", "Wait=1s"},
      {kPost, "/lock/a?ttl=10s&token=1", {}, "", "400 ", "token=1"},
      {kDelete, "/lock/a", {}, "", "400 ", "?token="},
      {kDelete, "/lock/a?token", {}, "", "400 ", "'token' has no value"},
      {kDelete, "/lock/a?token=1&token=1", {}, "", "400 ", "twice"},
      {kDelete, "/lock/a?token=1&ttl=10s", {}, "", "400 ", "ttl=10s"},
      {kDelete, "/lock/a?token=1&wait=1s", {}, "", "400 ", "wait=1s"},
  });
}

TEST(BadInput, IsRefusedInWatches) {
  for (const std::string_view from : kNoNumber) {
    expect_refused({{kGet, "/watch?key=a&from=" + std::string(from), {}, "", "400 ", "from"}});
  }
  // 2^53 - 1 is the largest revision, so a watch cannot continue after it.
  for (const std::string_view id : {"0", "-1", "x", "1, 2", "\"1\"", "9007199254740991"}) {
    expect_refused({{kGet, "/watch?key=a", {{"Last-Event-ID", id}}, "", "400 ", "Last-Event-ID"}});
  }
  expect_refused({
      {kGet, "/watch", {}, "", "400 ", "key or prefix"},
      {kGet, "/watch?from=1", {}, "", "400 ", "key or prefix"},
      {kGet, "/watch?key=a&prefix=a", {}, "", "400 ", "not for both"},
      {kGet, "/watch?prefix=&key=a", {}, "", "400 ", "not for both"},
      {kGet, "/watch?key=a&key=b", {}, "", "400 ", "twice"},
      {kGet, "/watch?prefix=a&prefix=b", {}, "", "400 ", "twice"},
      {kGet, "/watch?key=a&from=1&from=1", {}, "", "400 ", "twice"},
      {kGet, "/watch?key=", {}, "", "400 ", "the key is empty"},
      {kGet, "/watch?key", {}, "", "400 ", "'key' has no value"},
      {kGet, "/watch?key=%zz", {}, "", "400 ", "percent-encoding"},
      {kGet, "/watch?key=" + kLongKey, {}, "", "400 ", "4096"},
      {kGet, "/watch?prefix=" + kLongKey, {}, "", "400 ", "4096"},
      {kGet, "/watch?Key=a", {}, "", "400 ", "Key=a"},
      {kGet, "/watch?key=a&form=1", {}, "", "400 ", "form=1"},
      {kGet, "/watch?key=a&prev=1", {}, "", "400 ", "prev"},
      {kGet, "/watch?key=a&prev=", {}, "", "400 ", "prev"},
      {kGet, "/watch?key=a&progress=yes", {}, "", "400 ", "progress"},
      {kGet, "/watch?key=a&limit=3", {}, "", "400 ", "limit=3"},
      {kGet, "/watch?key=a&start=a&end=b", {}, "", "400 ", "start=a"},
      {kGet, "/watch?key=a", {}, "a body", "400 ", "body"},
      {kGet, "/watch?key=a", kSession, "", "400 ", "Anchor-Session"},
      {kGet,
       "/watch?key=a",
       {{"Last-Event-ID", "1"}, {"last-event-id", "1"}},
       "",
       "400 ",
       "given twice"},
      {kGet, "/watch/a", {}, "", "404 ", "no such route"},
  });
  for (const HttpMethod method : {kHead, kPut, kPost, kDelete, kOther}) {
    expect_refused({{method, "/watch?key=a", {}, "", "405 ", "GET"}});
  }
}

}  // namespace
}  // namespace anchor::server::bad_input_test
