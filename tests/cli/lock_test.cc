#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::lock_test {
namespace {

using Requests = std::vector<std::string>;

TEST(Lock, ExitsWithGivenCodeIfLockIsHeld) {
  FakeNode node(error_response(409, "lock_held"));
  const auto lock = [&](std::vector<std::string> words) {
    words.insert(words.begin(), {"lock", "job", "--endpoints", node.endpoint(), "--wait", "0s"});
    words.insert(words.end(), {"--", "true"});
    return static_cast<int>(run_cli(words, "").code);
  };
  EXPECT_EQ(lock({}), 4);
  EXPECT_EQ(lock({"-E", "75"}), 75);
  EXPECT_EQ(lock({"--conflict-exit-code=0"}), 0);
  EXPECT_EQ(lock({"-E", "256"}), 2);
}

TEST(Lock, NeedsACommand) {
  FakeNode node(error_response(409, "lock_held"));
  const CliResult result = run_cli({"lock", "job", "--endpoints", node.endpoint()}, "");
  EXPECT_EQ(result.code, ExitCode::kUsage);
  EXPECT_TRUE(result.error.contains("the command is missing")) << result.error;
  EXPECT_EQ(node.requests(), Requests{});
}

TEST(Lock, CanBeNamedList) {
  FakeNode node(error_response(409, "lock_held"));
  for (const bool marked : {true, false}) {
    std::vector<std::string> words{"lock", "--wait", "0s", "--endpoints", node.endpoint(), "list"};
    if (marked) words.emplace_back("--");
    words.emplace_back("true");
    EXPECT_EQ(run_cli(words, "").code, ExitCode::kConditionFailed);
    EXPECT_EQ(node.requests().back(), "POST /lock/list?ttl=30s");
  }
}

TEST(Lock, HintsAtDeletedKeyIfLockIsLost) {
  FakeNode node([](const io::HttpRequest& request) {
    return request.target.starts_with("/lock/") ? response(200, R"({"token":5,"lease":6})")
                                                : error_response(404, "not_found");
  });
  const CliResult result =
      run_cli({"lock", "job", "--endpoints", node.endpoint(), "--", "true"}, "");
  EXPECT_EQ(result.code, ExitCode::kFailed);
  EXPECT_TRUE(result.error.ends_with("hint: its key was deleted, or its lease revoked\n"))
      << result.error;
}

TEST(Lock, RepeatsFirstRenewalIfItFails) {
  FakeNode node([renewals = 0](const io::HttpRequest& request) mutable {
    const bool fails = request.target.ends_with("/keepalive") && ++renewals == 1;
    return fails ? error_response(429, "overloaded") : response(200, R"({"token":5,"lease":6})");
  });
  // The command does not exist, so the exit code shows whether anchorctl tried to start it.
  const CliResult result =
      run_cli({"lock", "job", "--endpoints", node.endpoint(), "--", "./missing"}, "");
  EXPECT_EQ(result.code, ExitCode::kLocalFile) << result.error;
  EXPECT_EQ(node.requests().back(), "DELETE /lock/job?token=5");
}

TEST(Lock, RepeatedRequestAsksOnlyForRemainingWait) {
  FakeNode node([waits = 0](const io::HttpRequest& request) mutable {
    const bool fails = request.target.contains("&wait=") && ++waits == 1;
    return fails ? error_response(503, "no_leader") : error_response(409, "lock_held");
  });
  node.hide_members();
  run_cli({"lock", "job", "--wait", "60s", "--endpoints", node.endpoint(), "--", "true"}, "");
  const std::string last = node.requests().back();
  ASSERT_TRUE(last.ends_with("ms")) << last;
  EXPECT_LT(std::stoi(last.substr(last.rfind('=') + 1)), 60'000);
}

// Returns the keys of two locks: "a/b", for which two clients wait, and "c". The key without a
// lease and "lock/note" have no place in a waiting line.
io::HttpResponse answer(const io::HttpRequest& request) {
  if (request.target == "/lease/4") {
    return response(200, R"({"id":4,"ttl_ms":30000,"remaining_ms":20000,"keys":[],"more":false,
                             "owner":"shop","owner_id":2})");
  }
  // The holder of "c" has released it in the meantime.
  if (request.target.starts_with("/lease/")) return error_response(404, "not_found");
  return response(200, R"({"revision":20,"kvs":[
      {"key":"lock/a/b/0000000000000001","create_revision":9,"lease":9,"value":""},
      {"key":"lock/a/b/0000000000000002","create_revision":3,"lease":4,"value":"db1"},
      {"key":"lock/a/b/0000000000000003","create_revision":5,"lease":5,"value":""},
      {"key":"lock/a/b/0000000000000004","create_revision":2,"lease":0,"value":""},
      {"key":"lock/c/0000000000000001","create_revision":7,"lease":7,"value":""},
      {"key":"lock/note","create_revision":1,"lease":1,"value":""}],"count":6,"more":false})");
}

TEST(LockList, ShowsHeldLocksWithLeasesAndWaitingClients) {
  FakeNode node(answer);
  const CliResult table = run_cli({"lock", "list", "--endpoints", node.endpoint()}, "");
  EXPECT_EQ(table.out,
            "NAME  TOKEN  LEASE        TTL  REMAINING  WAITING  OWNER  TEXT\n"
            "a/b       3      4  30,000 ms  20,000 ms        2  shop   db1\n");
  EXPECT_EQ(run_cli({"lock", "list", "-o", "json", "--endpoints", node.endpoint()}, "").out,
            R"({"locks":[{"name":"a/b","token":3,"lease":4,"ttl_ms":30000,"remaining_ms":20000,)"
            R"("waiting":2,"owner_id":2,"owner":"shop","text":"db1"}]})"
            "\n");
}

}  // namespace
}  // namespace anchor::cli::lock_test
