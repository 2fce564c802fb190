#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <string>
#include <vector>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"
#include "tests/core/base/sample_values.h"

// Follows docs/operate/crashing-entry.md. Servers and anchorctl have the bug of
// harness/crashing_put_preload.cc.
namespace anchor::cluster::crashing_entry_test {
namespace {

namespace fs = std::filesystem;
using cli::ExitCode;
using cli::run_cli;

bool has(const std::string& text, const std::string& part) {
  return text.contains(part);
}

// Returns the index that the server's last line names; empty if it names none.
std::string blamed_index(const Node& node) {
  const std::string words = "while applying log entry ";
  const std::string output = node.output();
  const std::size_t at = output.find(words, output.rfind('\n', output.size() - 2) + 1);
  return at == std::string::npos ? ""
                                 : std::to_string(std::stoull(output.substr(at + words.size())));
}

class CrashingEntry : public testing::Test {
 protected:
  void SetUp() override {
#ifdef ANCHOR_SANITIZED
    GTEST_SKIP() << "sanitizers replace memcpy() themselves";
#endif
  }

  // Runs anchorctl with the bug, and returns all its output.
  std::string anchorctl(const std::vector<std::string>& words, Ended expected = {.exit_code = 0}) {
    Node tool("anchorctl", cluster_.path_of("anchorctl" + std::to_string(++runs_)));
    tool.set_program(program_path("anchorctl"));
    tool.preload("crashing_put", "CRASH_BY=abort");
    tool.start_with(words);
    EXPECT_EQ(tool.wait(), expected) << tool.output();
    return tool.output();
  }

  // Starts the first server alone and without the bug. Returns the index of the deadly put.
  std::string write_poison() {
    first_.start();
    EXPECT_TRUE(eventually([&] { return first_.is_ready(); }));
    expect_ok(first_.client(), "PUT /kv/early", "kept");
    expect_ok(first_.client(), "PUT /kv/poison", "deadly");
    std::string index = first_.status()->at("commit_index").dump();
    expect_ok(first_.client(), "PUT /kv/late%1B%FF", "secret");
    return index;
  }

  // Waits until a majority has crashed, and stops the rest. Returns a server that has crashed.
  const Node& lose_majority() {
    std::vector<const Node*> crashed;
    EXPECT_TRUE(eventually([&] {
      for (const auto& node : cluster_.nodes()) {
        if (!node->runs() || !node->process().wait(10ms)) continue;
        EXPECT_EQ(node->wait(), Ended{.signal = SIGSEGV});
        crashed.push_back(node.get());
      }
      return crashed.size() >= 2;
    }));
    for (const auto& node : cluster_.nodes()) {
      if (node->runs()) node->kill();
    }
    EXPECT_EQ(blamed_index(*crashed.at(0)), blamed_index(*crashed.at(1)));
    return *crashed.at(0);
  }

  Cluster cluster_;
  Node& first_ = cluster_[0];
  const std::string directory_ = first_.data_directory();
  int runs_ = 0;
};

TEST_F(CrashingEntry, OperatorRecoversClusterBeforeEntry) {
  for (const auto& node : cluster_.nodes()) node->preload("crashing_put", "CRASH_BY=fault");
  ASSERT_TRUE(cluster_.start());
  enable_access_control(cluster_);
  const TestUser anna = add_user(first_, "anna", R"({"write": [{"prefix": ""}]})");
  expect_ok(first_.client(), "PUT /kv/early", "kept");
  EXPECT_NE(verdict(cluster_.leader().client_as(anna.bearer), "PUT /kv/poison", "deadly"), "200");
  const Node& crashed = lose_majority();
  const std::string index = blamed_index(crashed);
  ASSERT_PRED2(has, crashed.output(), "log entry " + index + " (put, user anna #");
  for (const auto& node : cluster_.nodes()) node->start(cluster_.founding_options());
  EXPECT_EQ(blamed_index(lose_majority()), index);

  const std::string kept = crashed.data_directory();
  const std::string listed = anchorctl({"log", kept, "--from", index});
  EXPECT_PRED2(has, listed, "  poison\n");
  EXPECT_PRED2(has, anchorctl({"recover", kept}, {.signal = SIGABRT}),
               "anchorctl: crashed while applying log entry " + index);
  std::vector<std::string> recover{"recover", "--before", index};
  for (const auto& node : cluster_.nodes()) recover.push_back(node->data_directory());
  const std::string dropped = "drops entry " + index + " (put, user anna): poison";
  EXPECT_PRED2(has, anchorctl(recover), dropped);
  recover.insert(recover.end(), {"--keep", kept, "--yes"});
  EXPECT_PRED2(has, anchorctl(recover), dropped);
  EXPECT_EQ(anchorctl({"log", kept, "--from", index}), listed);

  for (const auto& node : cluster_.nodes())
    fs::rename(node->data_directory(), node->data_directory() + ".old");
  fs::rename(kept + ".recovered", kept);
  ASSERT_TRUE(cluster_.start());
  for (const auto& node : cluster_.nodes()) {
    EXPECT_EQ(answer_to(node->client(), "GET /kv/early").body, "kept");
    EXPECT_EQ(answer_to(node->client(), "GET /kv/poison").status, 404);
  }
  expect_ok(first_.client_as(anna.bearer), "PUT /kv/poison", "harmless");
}

TEST_F(CrashingEntry, EveryEndDuringReplayNamesEntry) {
  const std::string index = write_poison();
  // A start applies all but the last 8 MiB while it reads the log.
  for (int i = 0; i < 10; ++i) expect_ok(first_.client(), "PUT /kv/large", random_value(1 << 20));
  ASSERT_TRUE(first_.terminate());
  for (const auto& [how, ended] : {std::pair("abort", Ended{.signal = SIGABRT}),
                                   std::pair("exception", Ended{.signal = SIGABRT}),
                                   std::pair("fault", Ended{.signal = SIGSEGV}),
                                   std::pair("memory", Ended{.exit_code = 13})}) {
    const std::size_t earlier = first_.output().size();
    first_.preload("crashing_put", std::string("CRASH_BY=") + how);
    first_.start();
    ASSERT_EQ(first_.wait(), ended) << how;
    EXPECT_EQ(blamed_index(first_), index) << how;
    EXPECT_PRED2(has, first_.output().substr(earlier), index + " (put, no user). If this");
  }
}

TEST_F(CrashingEntry, ExportStopsBeforeEntryOrAtRevision) {
  const std::string index = write_poison();
  ASSERT_TRUE(first_.terminate());
  const std::string early = "{\"key\":\"early\",\"value\":\"kept\",\"lease\":0}\n";
  const std::string output = anchorctl({"export", "--from", directory_, "--before", index});
  EXPECT_PRED2(has, output, "with 2 writes (2 known to be committed)");
  EXPECT_PRED2(has, output, "(put): late\\x1b\\xff\n");
  EXPECT_TRUE(output.ends_with(early)) << output;
  EXPECT_EQ(anchorctl({"export", "--from", directory_, "--rev", "2"}), early);
}

TEST_F(CrashingEntry, LogShowsKeysButNoValues) {
  const std::string index = write_poison();
  EXPECT_PRED2(has, run_cli({"log", directory_}).error, "stop its server first");
  ASSERT_TRUE(first_.terminate());
  EXPECT_PRED2(has, run_cli({"log", directory_}).out, "late\\x1b\\xff\n");
  EXPECT_FALSE(has(run_cli({"log", directory_, "-o", "json"}).out, "secret"));
  const auto entry = nlohmann::json::parse(
      run_cli({"log", directory_, "--from", index, "--limit", "1", "-o", "json"}).out);
  EXPECT_EQ(entry.at("index").dump(), index);
  EXPECT_EQ(entry.at("committed"), true);
  EXPECT_EQ(entry.at("keys").dump(), R"([{"key":"poison","op":"put"}])");
}

TEST_F(CrashingEntry, RefusesIndexInSnapshotOrBeyondLog) {
  const std::string index = write_poison();
  expect_ok(first_.client(), "POST /snapshot");
  ASSERT_TRUE(first_.terminate());
  for (const auto& [verb, flag] : {std::pair("recover", "--keep"), std::pair("export", "--from")}) {
    const cli::CliResult inside = run_cli({verb, flag, directory_, "--before", index});
    EXPECT_EQ(inside.code, ExitCode::kLocalFile);
    EXPECT_PRED2(has, inside.error, "the snapshot already contains");
    EXPECT_EQ(run_cli({verb, flag, directory_, "--before", "999"}).code, ExitCode::kNotFound);
  }
  EXPECT_EQ(run_cli({"export", "--from", first_.database_path(), "--before", index}).code,
            ExitCode::kUsage);
}

}  // namespace
}  // namespace anchor::cluster::crashing_entry_test
