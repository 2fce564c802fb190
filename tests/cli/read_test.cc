#include <gtest/gtest.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>

#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::read_test {
namespace {

using Requests = std::vector<std::string>;

io::HttpResponse value_response(std::string value) {
  return response(200, std::move(value),
                  {{"ETag", "\"5\""},
                   {"Anchor-Revision", "9"},
                   {"Anchor-Create-Revision", "2"},
                   {"Anchor-Version", "3"},
                   {"Anchor-Lease", "0"}});
}

TEST(Get, PrintsTheValueInEachFormat) {
  FakeNode node(value_response("v\n"));
  EXPECT_EQ(run_cli({"get", "a", "--endpoints", node.endpoint()}).out, "v\n\n");
  EXPECT_EQ(run_cli({"get", "a", "--endpoints", node.endpoint(), "-o", "raw"}).out, "v\n");
  EXPECT_EQ(
      run_cli({"get", "a", "--endpoints", node.endpoint(), "-o", "json"}).out,
      R"({"key":"a","value":"v\n","create_revision":2,"mod_revision":5,"version":3,"lease":0})"
      "\n");
}

TEST(Get, EncodesInvalidUtf8InBase64) {
  FakeNode node(value_response("\xff"));
  EXPECT_EQ(run_cli({"get", "\xfe", "--endpoints", node.endpoint(), "-o", "json"}).out,
            R"({"key":"/g==","key_encoding":"base64","value":"/w==","encoding":"base64",)"
            R"("create_revision":2,"mod_revision":5,"version":3,"lease":0})"
            "\n");
}

TEST(Get, SendsKeyUnchanged) {
  FakeNode node(value_response(""));
  run_cli({"get", "../a b", "--endpoints", node.endpoint()});
  run_cli({"get", "..", "--endpoints", node.endpoint(), "--consistency", "stale"});
  run_cli({"get", "a", "--endpoints", node.endpoint(), "--consistency", "stale", "--max-staleness",
           "500ms", "--min-revision", "7"});
  EXPECT_EQ(node.requests(),
            (Requests{"GET /kv/..%2Fa%20b?consistency=linearizable", "GET /kv/..?consistency=stale",
                      "GET /kv/a?consistency=stale&max_staleness=500ms&min_revision=7"}));
}

TEST(Get, ExitsThreeIfKeyDoesNotExist) {
  FakeNode node(error_response(404, "not_found"));
  const CliResult result = run_cli({"get", "a", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kNotFound);
  EXPECT_EQ(result.out, "");
  EXPECT_EQ(result.error, "anchorctl: " + node.endpoint() +
                              ": because of not_found\nhint: 'anchorctl ls' lists the keys\n");
}

TEST(Get, FailsOnReplyOfAnotherProgram) {
  FakeNode node(response(200, "hello"));
  EXPECT_EQ(run_cli({"get", "a", "--endpoints", node.endpoint(), "-o", "json"}).code,
            ExitCode::kFailed);
}

// Answers a list of the keys "k1" to "k7" as a node does, at revision 9, with at most three a page.
io::HttpResponse list_page(const io::HttpRequest& request) {
  const std::string target(request.target);
  const std::size_t start = target.find("start=k");
  const std::size_t limit = target.find("limit=");
  int next = start == std::string::npos ? 1 : target[start + 7] - '0';
  const int most = std::min(3, std::stoi(target.substr(limit + 6)));
  std::string kvs;
  for (int count = 0; count < most && next <= 7; ++count, ++next) {
    kvs += std::string(kvs.empty() ? "" : ",") + R"({"key":"k)" + std::to_string(next) +
           R"(","value":"v","create_revision":2,"mod_revision":2,"version":1,"lease":0})";
  }
  const std::string more =
      next <= 7 ? R"(true,"next":"k)" + std::to_string(next) + "\"" : std::string("false");
  return response(200, R"({"revision":9,"kvs":[)" + kvs + R"(],"count":7,"more":)" + more + "}");
}

TEST(Get, PrintsAllKeysWithAPrefixPageByPage) {
  FakeNode node(list_page);
  const CliResult result = run_cli({"get", "k", "--prefix", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
  EXPECT_EQ(result.out, "k1  v\nk2  v\nk3  v\nk4  v\nk5  v\nk6  v\nk7  v\n");
  // All pages are read at the revision of the first one.
  EXPECT_EQ(
      node.requests(),
      (Requests{"GET /kv/?prefix=k&limit=1000&consistency=linearizable",
                "GET /kv/?prefix=k&limit=1000&consistency=linearizable&revision=9&start=k4",
                "GET /kv/?prefix=k&limit=1000&consistency=linearizable&revision=9&start=k7"}));
}

TEST(Get, PrintsAllPagesAsOneJsonList) {
  FakeNode node(list_page);
  const auto json = [&](std::vector<std::string> words) {
    words.insert(words.end(), {"-o", "json", "--endpoints", node.endpoint()});
    return nlohmann::json::parse(run_cli(words).out);
  };
  const auto all = json({"get", "k", "--prefix"});
  EXPECT_EQ(all["kvs"].size(), 7U);
  EXPECT_EQ(all["more"], false);
  EXPECT_FALSE(all.contains("next"));
  const auto some = json({"get", "k", "--prefix", "--limit", "4"});
  EXPECT_EQ(some["kvs"].size(), 4U);
  EXPECT_EQ(some["count"], 7);
  EXPECT_EQ(some["more"], true);
  EXPECT_EQ(some["next"], "k5");
}

// Answers a list of one key as a node does, at revision 9; there is no key "b".
io::HttpResponse page_of_one(const io::HttpRequest& request) {
  const char key = request.target[std::string("/kv/?prefix=").size()];
  const std::string item = std::string(R"({"key":")") + key + R"(","value":"v )" + key +
                           R"(","create_revision":2,"mod_revision":2,"version":1,"lease":0})";
  return response(
      200, R"({"revision":9,"kvs":[)" + (key == 'b' ? "" : item) + R"(],"count":1,"more":false})");
}

TEST(Get, ReadsSeveralKeysAtOneRevision) {
  FakeNode node(page_of_one);
  const CliResult result =
      run_cli({"get", "c", "a", "--min-revision", "7", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
  EXPECT_EQ(result.out, "c  v c\na  v a\n");
  EXPECT_EQ(
      node.requests(),
      (Requests{"GET /kv/?prefix=c&limit=1000&end=c%00&consistency=linearizable&min_revision=7",
                "GET /kv/?prefix=a&limit=1000&end=a%00&consistency=linearizable&revision=9"}));
}

TEST(Get, PrintsFoundKeysAndExitsThreeIfOneIsMissing) {
  FakeNode node(page_of_one);
  const CliResult result = run_cli({"get", "a", "b", "-o", "json", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kNotFound);
  EXPECT_EQ(result.out, R"({"revision":9,"kvs":[{"key":"a","value":"v a","create_revision":2,)"
                        R"("mod_revision":2,"version":1,"lease":0}],"count":1,"more":false})"
                        "\n");
  EXPECT_EQ(result.error, "anchorctl: no such key: b\nhint: 'anchorctl ls' lists the keys\n");
}

TEST(Get, RequiresPrefixForListFlags) {
  EXPECT_EQ(run_cli({"get", "k", "--limit", "4"}).code, ExitCode::kUsage);
  EXPECT_EQ(run_cli({"get", "k", "--keys-only"}).code, ExitCode::kUsage);
}

TEST(List, EndsRawKeysWithAZeroByte) {
  FakeNode node(response(200, R"({"revision":9,"kvs":[{"key":"a\nb"},{"key":"/w==",)"
                              R"("key_encoding":"base64"}],"count":2,"more":false})"));
  using std::string_literals::operator""s;
  EXPECT_EQ(run_cli({"ls", "-o", "raw", "--endpoints", node.endpoint()}).out, "a\nb\0\xff\0"s);
  EXPECT_EQ(run_cli({"ls", "--endpoints", node.endpoint()}).out, "a\\x0ab\n\xff\n");
  EXPECT_EQ(node.requests()[0], "GET /kv/?prefix=&limit=1000&keys=true&consistency=linearizable");
}

TEST(Count, PrintsTheCount) {
  const std::string list = R"({"revision":9,"kvs":[],"count":412,"more":false})";
  FakeNode node(response(200, list));
  EXPECT_EQ(run_cli({"count", "a/", "--endpoints", node.endpoint()}).out, "412\n");
  EXPECT_EQ(run_cli({"count", "-o", "json", "--endpoints", node.endpoint()}).out, list + "\n");
  EXPECT_EQ(node.requests()[0], "GET /kv/?prefix=a%2F&count=true&consistency=linearizable");
}

}  // namespace
}  // namespace anchor::cli::read_test
