#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::member_test {
namespace {

constexpr const char* kSuccess = R"({"success":true,"leader_hint":"h:2","error":null,)"
                                 R"("leader":{"id":"n1","http_address":"h:2"}})";
constexpr const char* kMembers =
    R"({"cluster_id":"00000000000000ff","members":[)"
    R"({"id":"n1","address":"a:1","http_address":"a:2","learner":false,"leader":true},)"
    R"({"id":"n2","address":"b:1","http_address":"b:2","learner":false,"leader":false},)"
    R"({"id":"n4","address":"d:1","http_address":"","learner":true,"leader":false}],)"
    R"("change":{"kind":"promote","phase":"catching_up","id":"n4","progress":0.61}})";

// Runs the verb against a node, without a terminal.
CliResult ask(const FakeNode& node, std::vector<std::string> words) {
  words.insert(words.end(), {"--endpoints", node.endpoint(), "--timeout", "300ms"});
  return run_cli(words, "");
}

using Requests = std::vector<std::string>;

// The read that waits for the committed state.
constexpr const char* kCatchUp = "GET /kv/?start=0&end=0&count=true";

// Answers like a cluster that accepts every change.
io::HttpResponse willing(const io::HttpRequest& request) {
  return response(200, request.target == "/members" ? kMembers : kSuccess);
}

TEST(Member, ListShowsMembersAndChangeInProgress) {
  FakeNode node(response(200, kMembers));
  const CliResult result = ask(node, {"member", "list"});
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_EQ(result.out,
            "ID  ADDRESS  HTTP ADDRESS  ROLE\n"
            "n1  a:1      a:2           Leader\n"
            "n2  b:1      b:2           Voter\n"
            "n4  d:1      -             Learner\n");
  EXPECT_EQ(result.error, "note: change in progress: promote n4, catching_up, 61%\n");
  EXPECT_EQ(ask(node, {"member", "list", "-o", "json"}).out, std::string(kMembers) + "\n");
  EXPECT_EQ(node.requests(), (Requests{kCatchUp, "GET /members", kCatchUp, "GET /members"}));
}

TEST(Member, ListFailsOnReplyOfAnotherProgram) {
  FakeNode node(response(200, "hello"));
  EXPECT_EQ(ask(node, {"member", "list"}).code, ExitCode::kFailed);
}

TEST(Member, ChangesAreRequestedAndReported) {
  const std::string http = dead_endpoint();
  FakeNode node(willing);
  EXPECT_EQ(ask(node, {"member", "add", "n5", "e:1"}).out, "added n5\n");
  EXPECT_EQ(ask(node, {"member", "add", "n5", "e:1", "--http-address", http, "--learner"}).out,
            "added n5\n");
  EXPECT_EQ(ask(node, {"member", "remove", "n4"}).out, "removed n4\n");
  EXPECT_EQ(ask(node, {"member", "remove", "n4", "--force"}).out, "removed n4\n");
  EXPECT_EQ(ask(node, {"member", "promote", "n4"}).out, "promoted n4\n");
  EXPECT_EQ(ask(node, {"cluster", "transfer", "n1"}).out, "n1\n");
  EXPECT_EQ(ask(node, {"cluster", "transfer"}).out, "n1\n");
  EXPECT_EQ(ask(node, {"cluster", "transfer", ""}).code, ExitCode::kUsage);
  EXPECT_EQ(
      node.requests(),
      (Requests{kCatchUp, "GET /members",
                R"(POST /join [{"id":"n5","address":"e:1","learner":false}])", kCatchUp,
                "GET /members",
                R"(POST /join [{"id":"n5","address":"e:1","http_address":")" + http +
                    R"(","learner":true}])",
                R"(POST /remove [{"id":"n4","force":false}])",
                R"(POST /remove [{"id":"n4","force":true}])", R"(POST /promote [{"id":"n4"}])",
                R"(POST /transfer [{"to":"n1"}])", R"(POST /transfer [{}])"}));
}

TEST(Member, AddHintsToRemoveMemberThatLostItsDirectory) {
  FakeNode node(willing);
  const CliResult added = ask(node, {"member", "add", "n2", "b:1"});
  EXPECT_EQ(added.out, "added n2\n");
  EXPECT_EQ(
      added.error,
      "note: n2 was already a member\nhint: if it has lost its data directory, remove it first: "
      "'anchorctl member remove n2'\n");
}

TEST(Member, AddChangesAddressOnlyWithMove) {
  FakeNode node(willing);
  const CliResult refused = ask(node, {"member", "add", "n2", "x:1"});
  EXPECT_EQ(refused.code, ExitCode::kFailed);
  EXPECT_TRUE(refused.error.starts_with("anchorctl: n2 is already a member, at b:1\nhint: "))
      << refused.error;
  EXPECT_EQ(node.requests(), (Requests{kCatchUp, "GET /members"}));
  EXPECT_EQ(ask(node, {"member", "add", "n2", "x:1", "--move"}).out, "moved n2 from b:1 to x:1\n");
  EXPECT_EQ(node.requests().back(), R"(POST /join [{"id":"n2","address":"x:1","learner":false}])");
  EXPECT_EQ(ask(node, {"member", "add", "n9", "x:1", "--move"}).code, ExitCode::kNotFound);
}

// If two members had the same address, one of them could not be reached.
TEST(Member, AddRefusesAddressOfAnotherMember) {
  FakeNode node(willing);
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"member", "add", "n9", "b:1"},
        {"member", "add", "n4", "b:1", "--move"}}) {
    const CliResult refused = ask(node, words);
    EXPECT_EQ(refused.code, ExitCode::kFailed);
    EXPECT_TRUE(refused.error.starts_with("anchorctl: b:1 is the address of n2\nhint: "))
        << refused.error;
    EXPECT_EQ(node.requests().back(), "GET /members");
  }
}

TEST(Member, AddTreatsLocalhostAndItsAddressAsOne) {
  FakeNode node([](const io::HttpRequest& request) {
    return response(200, request.target == "/members"
                             ? R"({"members":[{"id":"n1","address":"127.0.0.1:9001"}]})"
                             : kSuccess);
  });
  const CliResult refused = ask(node, {"member", "add", "n2", "localhost:9001"});
  EXPECT_EQ(refused.code, ExitCode::kFailed);
  EXPECT_TRUE(refused.error.contains("is the address of n1")) << refused.error;
  EXPECT_EQ(ask(node, {"member", "add", "n1", "localhost:9001"}).out, "added n1\n");
}

TEST(Member, AddAcceptsAddressesAsUsersTypeThem) {
  FakeNode node(willing);
  ask(node, {"member", "add", "n5", "http://E:1/", "--http-address", " " + dead_endpoint() + " "});
  EXPECT_TRUE(node.requests().back().starts_with(
      R"(POST /join [{"id":"n5","address":"e:1","http_address":"127.0.0.1:)"))
      << node.requests().back();
  const std::size_t before = node.requests().size();
  const CliResult refused = ask(node, {"member", "add", "n5", "e"});
  EXPECT_EQ(refused.code, ExitCode::kUsage);
  EXPECT_TRUE(refused.error.contains("'e' is not HOST:PORT: the port is missing"));
  EXPECT_EQ(node.requests().size(), before);
}

TEST(Member, AddCanBeRepeated) {
  FakeNode node(willing);
  EXPECT_EQ(ask(node, {"member", "add", "n4", "d:1"}).out, "added n4\n");
  EXPECT_EQ(node.requests().back(), R"(POST /join [{"id":"n4","address":"d:1","learner":false}])");
}

// Adds n5 while a server that calls itself n5 already answers, with this readiness.
CliResult add_n5(const std::string& readiness) {
  FakeNode leader(willing);
  FakeNode other(FakeNode::Server{[&](const io::HttpRequest& request) {
    return request.target == "/readyz" ? response(503, readiness)
                                       : response(200, R"({"node_id":"n5"})");
  }});
  return run_cli(
      {"member", "add", "n5", "e:1", "--endpoints", leader.endpoint() + "," + other.endpoint()},
      "");
}

TEST(Member, AddWarnsIfRemovedServerRunsWithOldDirectory) {
  const CliResult result = add_n5("[-]leader no leader is known\n[-]member removed\n");
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_EQ(result.out, "added n5\n");
  EXPECT_EQ(result.error,
            "note: n5 still runs with its old data directory, and cannot join with it\n"
            "hint: stop it, empty its directory, and start it with --peers\n");
  EXPECT_EQ(add_n5("[-]leader no leader is known\n").error, "");
}

TEST(Member, JsonFormatPrintsReplyOfNode) {
  FakeNode node(response(200, kSuccess));
  EXPECT_EQ(ask(node, {"-o", "json", "member", "remove", "n4"}).out, std::string(kSuccess) + "\n");
}

TEST(Member, RemoveAsksForConfirmationAtTerminal) {
  FakeNode node(response(200, kSuccess));
  const std::vector<std::string> words{"member", "remove", "n4", "--endpoints", node.endpoint()};
  const CliResult refused = run_cli(words);
  EXPECT_EQ(refused.code, ExitCode::kFailed);
  EXPECT_TRUE(refused.error.contains("remove n4 from the cluster")) << refused.error;
  EXPECT_TRUE(node.requests().empty());
  // --force does not replace the confirmation.
  auto forced = words;
  forced.push_back("--force");
  EXPECT_EQ(run_cli(forced).code, ExitCode::kFailed);
  auto sure = words;
  sure.push_back("--yes");
  EXPECT_EQ(run_cli(sure).code, ExitCode::kOk);
}

TEST(Member, EveryRefusalHasItsExitCode) {
  const auto code = [](int status, const std::string& error, const std::string& outcome) {
    FakeNode node(error_response(status, error, outcome));
    return ask(node, {"member", "remove", "n4"}).code;
  };
  EXPECT_EQ(code(404, "not_found", "not_applied"), ExitCode::kNotFound);
  EXPECT_EQ(code(409, "change_in_progress", "not_applied"), ExitCode::kFailed);
  EXPECT_EQ(code(409, "quorum_at_risk", "not_applied"), ExitCode::kFailed);
  EXPECT_EQ(code(503, "no_leader", "not_applied"), ExitCode::kNoLeader);
  EXPECT_EQ(code(504, "unknown_outcome", "unknown"), ExitCode::kUnknown);
}

TEST(Member, HintsAtNextStep) {
  FakeNode risky(error_response(409, "quorum_at_risk"));
  EXPECT_TRUE(ask(risky, {"member", "remove", "n4"})
                  .error.contains("hint: start the servers that are down"));
  FakeNode lost(error_response(504, "unknown_outcome", "unknown"));
  EXPECT_TRUE(ask(lost, {"member", "remove", "n4"}).error.contains("'anchorctl member list'"));
}

}  // namespace
}  // namespace anchor::cli::member_test
