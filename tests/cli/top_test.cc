#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::top_test {
namespace {

using Json = nlohmann::json;

// Returns a server whose leader is n1. Its status has only a few fields.
FakeNode::Server node(const std::string& id, const std::string& members) {
  return {[id, members](const io::HttpRequest& request) {
    if (request.target == "/status") {
      const bool leads = id == "n1";
      return response(200, Json{{"node_id", id},
                                {"role", leads ? "Leader" : "Follower"},
                                {"term", 4},
                                {"commit_index", 12},
                                {"applied_index", 12},
                                {"leader_id", "n1"}}
                               .dump());
    }
    if (request.target == "/readyz") return response(200, "[+]leader ok\n");
    if (request.target == "/members") return response(200, members);
    return response(404, "not found");
  }};
}

std::string members(const std::vector<std::string>& endpoints) {
  Json json{{"members", Json::array()}};
  for (const std::string& endpoint : endpoints) {
    json["members"].push_back({{"id", "n" + std::to_string(json["members"].size() + 1)},
                               {"address", "h:1"},
                               {"http_address", endpoint},
                               {"learner", false}});
  }
  return json.dump();
}

TEST(Top, OnceNamesEveryNodeAndItsRole) {
  const std::string dead = dead_endpoint();
  FakeNode second(node("n2", members({})));
  FakeNode first(node("n1", members({"", second.endpoint(), dead})));
  const CliResult result = run_cli({"top", "--once", "--endpoints", first.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kFailed);
  EXPECT_TRUE(result.error.contains("is missing: n3;")) << result.error;
  EXPECT_EQ(std::ranges::count(result.out, '\n'), 30);
  for (const char* text : {"n1   * LEADER", "n2   FOLLOWER", "n3   DOWN", "DEGRADED"}) {
    EXPECT_TRUE(result.out.contains(text)) << text << "\n" << result.out;
  }
}

TEST(Top, OnceUsesSizeFromEnvironment) {
  FakeNode first(node("n1", members({""})));
  ::setenv("LINES", "12", 1);
  ::setenv("COLUMNS", "60", 1);
  const CliResult result = run_cli({"top", "--once", "--endpoints", first.endpoint()});
  ::unsetenv("LINES");
  ::unsetenv("COLUMNS");
  EXPECT_EQ(std::ranges::count(result.out, '\n'), 12);
  EXPECT_TRUE(result.out.contains("* LEADER")) << result.out;
}

TEST(Top, OncePrintsOneJsonObject) {
  FakeNode first(node("n1", members({""})));
  const CliResult result =
      run_cli({"top", "--once", "-o", "json", "--endpoints", first.endpoint()});
  const Json json = Json::parse(result.out);
  EXPECT_EQ(json["health"], "HEALTHY");
  EXPECT_EQ(json["leader"], "n1");
  EXPECT_EQ(json["nodes"][0]["role"], "LEADER");
  EXPECT_EQ(json["nodes"][0]["writes_per_second"], 0);
}

TEST(Top, OnceExitsSixIfNoServerAnswers) {
  const CliResult result = run_cli({"top", "--once", "--endpoints", dead_endpoint()});
  EXPECT_EQ(result.code, ExitCode::kUnreachable);
  EXPECT_TRUE(result.out.contains("UNREACHABLE"));
}

TEST(Top, RefusesRawFormat) {
  EXPECT_EQ(run_cli({"top", "-o", "raw"}).code, ExitCode::kUsage);
}

}  // namespace
}  // namespace anchor::cli::top_test
