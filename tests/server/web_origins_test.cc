#include "server/requests/web_origins.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "server/options/origin_list.h"
#include "tests/server/routes_fixture.h"

namespace anchor::server::web_origins_test {
namespace {

WebOrigins allowing(std::string_view list) {
  std::vector<std::string> origins;
  EXPECT_TRUE(set_web_origins(origins, list));
  return {origins, "db1.example.com"};
}

int status_of(const ParsedRequest& parsed) {
  const auto* response = std::get_if<HttpResponse>(&parsed);
  return response == nullptr ? 200 : response->status;
}

// Returns the status of a web page's request to remove a member.
int remove_from(std::string_view origin, std::string_view host, const WebOrigins& origins = {}) {
  const Headers headers{{"Origin", origin}, {"Content-Type", "application/x-www-form-urlencoded"}};
  return status_of(parse_request({.method = HttpMethod::kPost,
                                  .target = "/remove",
                                  .host = host,
                                  .headers = headers,
                                  .body = Bytes::copy_of(R"({"id":"n1"})")},
                                 origins));
}

TEST(WebOrigins, OtherPagesMayOnlyRead) {
  const Headers headers{{"Origin", "http://other.example"}};
  for (const HttpMethod method :
       {HttpMethod::kPut, HttpMethod::kPost, HttpMethod::kDelete, HttpMethod::kOther}) {
    for (const char* target : {"/kv/a", "/transfer", "/lock/a?ttl=1h", "/nothing"}) {
      EXPECT_TRUE(refusal(method, target, headers, "{}").starts_with("403 ")) << target;
    }
  }
  EXPECT_EQ(refusal(HttpMethod::kGet, "/kv/a", headers), "accepted");
  EXPECT_EQ(refusal(HttpMethod::kHead, "/status", headers), "accepted");
  EXPECT_TRUE(refusal(HttpMethod::kPut, "/kv/a", headers).contains("--cors-origin"));
}

TEST(WebOrigins, PagesOfThisServerMayDoAnything) {
  EXPECT_EQ(remove_from("http://127.0.0.1:8001", "127.0.0.1:8001"), 200);
  EXPECT_EQ(remove_from("http://localhost:8001", "LOCALHOST:8001"), 200);
  EXPECT_EQ(remove_from("http://[::1]:8001", "[::1]:8001"), 200);
  // Browsers omit the default port in Origin and Host, but proxies may add it.
  EXPECT_EQ(remove_from("http://db1", "db1:80"), 200);
  EXPECT_EQ(remove_from("https://db1", "db1"), 200);
  EXPECT_EQ(remove_from("https://db1", "db1:443"), 200);
}

TEST(WebOrigins, OtherPortOrHostIsAnotherOrigin) {
  EXPECT_EQ(remove_from("http://127.0.0.1:3000", "127.0.0.1:8001"), 403);
  EXPECT_EQ(remove_from("http://127.0.0.1", "127.0.0.1:8001"), 403);
  EXPECT_EQ(remove_from("http://localhost:8001", "127.0.0.1:8001"), 403);
  EXPECT_EQ(remove_from("https://db1", "db1:80"), 403);
}

// The owner of a DNS name can point it to this server after the page was loaded (DNS rebinding).
TEST(WebOrigins, RefuseWritesOfPagesWithPublicDnsName) {
  EXPECT_EQ(remove_from("http://evil.example:8001", "evil.example:8001"), 403);
  EXPECT_EQ(remove_from("http://127.0.0.1.evil.example", "127.0.0.1.evil.example"), 403);
  const WebOrigins origins({}, "db1.example.com");
  EXPECT_EQ(remove_from("http://db1.example.com:8001", "db1.example.com:8001", origins), 200);
  EXPECT_EQ(remove_from("http://db2.example.com:8001", "db2.example.com:8001", origins), 403);
}

// A page in a sandbox has the origin "null", and any page can create a sandbox.
TEST(WebOrigins, NullAndMalformedOriginsAreRefused) {
  for (const char* origin : {"null", "", "*", "127.0.0.1:8001", "://127.0.0.1:8001", "http://"}) {
    EXPECT_EQ(remove_from(origin, "127.0.0.1:8001", allowing("http://a.example")), 403) << origin;
    EXPECT_EQ(remove_from(origin, ""), 403) << origin;
  }
}

TEST(WebOrigins, RefuseRequestIfOneOfItsOriginsIsNotAllowed) {
  const Headers headers{{"Origin", "http://127.0.0.1:8001"}, {"origin", "http://other.example"}};
  EXPECT_EQ(status_of(parse_request({.method = HttpMethod::kDelete,
                                     .target = "/kv/a",
                                     .host = "127.0.0.1:8001",
                                     .headers = headers})),
            403);
}

TEST(WebOrigins, AllowedPagesMayReadAnswersAndWrite) {
  const WebOrigins origins = allowing("https://Example.com:443, http://localhost:3000");
  EXPECT_EQ(remove_from("https://example.com", "10.0.0.1:8001", origins), 200);
  EXPECT_EQ(remove_from("http://example.com", "10.0.0.1:8001", origins), 403);
  const auto lines = [&](const Headers& headers) {
    return origins.header_lines_for(
        {.method = HttpMethod::kGet, .target = "/", .headers = headers});
  };
  const std::string allowed = lines({{"Origin", "http://localhost:3000"}});
  EXPECT_TRUE(allowed.contains("Access-Control-Allow-Origin: http://localhost:3000\r\n"));
  EXPECT_TRUE(allowed.contains("Anchor-Revision, "));
  EXPECT_EQ(lines({{"Origin", "http://other.example"}}), "Vary: Origin\r\n");
  EXPECT_EQ(lines({}), "Vary: Origin\r\n");
  const Headers any{{"Origin", "http://localhost:3000"}};
  EXPECT_EQ(WebOrigins().header_lines_for({.headers = any}), "");
}

TEST(WebOrigins, AnswerPreflightOfAllowedPage) {
  const auto ask = [](std::string_view origin) {
    const Headers headers{{"Origin", origin},
                          {"Access-Control-Request-Method", "PUT"},
                          {"Access-Control-Request-Headers", "if-match,content-type,traceparent"}};
    return std::get<HttpResponse>(parse_request(
        {.method = HttpMethod::kOther, .target = "/kv/a", .host = "db1", .headers = headers},
        allowing("http://a.example")));
  };
  const HttpResponse allowed = ask("http://a.example");
  EXPECT_EQ(allowed.status, 204);
  EXPECT_TRUE(has_line(allowed, "Access-Control-Allow-Methods: GET, HEAD, PUT, POST, DELETE"));
  EXPECT_TRUE(has_line(allowed, "Access-Control-Allow-Headers: if-match,content-type,traceparent"));
  EXPECT_EQ(ask("http://b.example").status, 403);
}

TEST(WebOrigins, OptionAcceptsOnlyOrigins) {
  std::vector<std::string> origins;
  EXPECT_TRUE(set_web_origins(origins, "HTTP://A.example:80,app://x"));
  EXPECT_EQ(origins, (std::vector<std::string>{"http://a.example", "app://x"}));
  EXPECT_TRUE(set_web_origins(origins, " http://a/ , https://b:8443/,"));
  EXPECT_EQ(origins, (std::vector<std::string>{"http://a", "https://b:8443"}));
  for (const char* bad : {"", ",", "a.example", "http://a//", "http://a/b", "http://", "http://a,,",
                          "http://u@a", "http://a b"}) {
    const auto set = set_web_origins(origins, bad);
    ASSERT_FALSE(set) << bad;
    EXPECT_TRUE(set.error().message.contains("is not an origin")) << set.error().message;
  }
  for (const char* all : {"*", "null"}) {
    EXPECT_TRUE(set_web_origins(origins, all).error().message.contains("every web page")) << all;
  }
}

}  // namespace
}  // namespace anchor::server::web_origins_test
