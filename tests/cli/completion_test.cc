#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::completion_test {
namespace {

using Words = std::vector<std::string>;

// Returns the candidates for the last word.
Words candidates(const Words& line, const Environment& environment = {}) {
  Words arguments{"completion", "bash", "--"};
  arguments.insert(arguments.end(), line.begin(), line.end());
  const CliResult result = run_cli(arguments, "", environment);
  EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
  EXPECT_EQ(result.error, "");
  Words found;
  std::istringstream lines(result.out);
  for (std::string text; std::getline(lines, text);)
    found.push_back(text.substr(0, text.find('\t')));
  return found;
}

TEST(Completion, CompletesVerbs) {
  EXPECT_EQ(candidates({"me"}), Words{"member"});
  EXPECT_EQ(candidates({"member", "re"}), Words{"remove"});
  EXPECT_EQ(candidates({"member", ""}), (Words{"list", "add", "remove", "promote"}));
  EXPECT_GT(candidates({""}).size(), 15U);
  EXPECT_EQ(candidates({"-o", "json", "--endpoints=h:1", "-q", "vers"}), Words{"version"});
}

TEST(Completion, CompletesFlagsOfVerbAndGlobalFlags) {
  EXPECT_EQ(candidates({"get", "--pre"}), Words{"--prefix"});
  EXPECT_EQ(candidates({"get", "key", "--endp"}), Words{"--endpoints"});
  EXPECT_EQ(candidates({"member", "remove", "--he"}), Words{"--help"});
  EXPECT_EQ(candidates({"get", "--", "--pre"}), Words{});
  EXPECT_EQ(candidates({"watch", "key", "--cou"}), Words{"--count"});
}

TEST(Completion, CompletesValuesOfChoices) {
  EXPECT_EQ(candidates({"-o", ""}), (Words{"table", "json", "raw"}));
  EXPECT_EQ(candidates({"get", "--output=j"}), Words{"--output=json"});
  EXPECT_EQ(candidates({"get", "a", "--consistency", "l"}), (Words{"linearizable", "lease"}));
  EXPECT_EQ(candidates({"bench", "mi"}), Words{"mixed"});
  EXPECT_EQ(candidates({"completion", "f"}), Words{"fish"});
}

TEST(Completion, LeavesFilesToTheShell) {
  const Words files{":files"};
  EXPECT_EQ(candidates({"put", "a", "--file", "x"}), files);
  EXPECT_EQ(candidates({"txn", "-f", ""}), files);
  EXPECT_EQ(candidates({"snapshot", "inspect", "x"}), files);
  EXPECT_EQ(candidates({"lock", "job", "--", "./ba"}), files);
  EXPECT_EQ(candidates({"lock", "job", ""}), Words{"--"});
}

TEST(Completion, AsksTheClusterForItsMembers) {
  FakeNode node(response(200, R"({"members":[{"id":"n1","address":"a:1"},{"id":"m2"}]})"));
  EXPECT_EQ(candidates(
                {
                    "member",
                    "remove",
                    "n",
                },
                {{"ANCHOR_ENDPOINTS", node.endpoint()}}),
            Words{"n1"});
  EXPECT_EQ(candidates({"--endpoints", node.endpoint(), "cluster", "transfer", ""}),
            (Words{"n1", "m2"}));
}

TEST(Completion, AsksTheClusterForKeysUpToTheNextSlash) {
  FakeNode node(response(200,
                         R"({"revision":9,"kvs":[{"key":"a/b/1"},{"key":"a/b/2"},{"key":"a/c"},)"
                         R"({"key":"a\u0007"},{"key":"/w==","key_encoding":"base64"}],)"
                         R"("count":5,"more":false})"));
  EXPECT_EQ(candidates({"--endpoints", node.endpoint(), "get", "a/"}), (Words{"a/b/", "a/c"}));
  EXPECT_EQ(node.requests(),
            Words{"GET /kv/?prefix=a%2F&keys=true&consistency=stale&limit=1000&folders=true"});
  EXPECT_EQ(candidates({"--endpoints", node.endpoint(), "get", "a/c", "a/b"}), Words{"a/b/"});
}

TEST(Completion, OffersNoKeysWithoutCompleteAnswer) {
  EXPECT_EQ(candidates({"--endpoints", dead_endpoint(), "get", "a"}), Words{});
  FakeNode stranger(response(200, "hello"));
  EXPECT_EQ(candidates({"--endpoints", stranger.endpoint(), "get", "a"}), Words{});
  EXPECT_EQ(candidates({"--endpoints", "nonsense", "get", "a"}), Words{});
  FakeNode full(response(200, R"({"kvs":[{"key":"a1"}],"more":true})"));
  EXPECT_EQ(candidates({"--endpoints", full.endpoint(), "get", "a"}), Words{});
}

}  // namespace
}  // namespace anchor::cli::completion_test
