#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/file_damage.h"
#include "tests/cluster/harness/saved_state.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"
#include "tests/core/base/sample_values.h"

// Deleted values leave the files: by a purge, and as raft.db shrinks.
namespace anchor::cluster::purge_test {
namespace {

namespace fs = std::filesystem;

const std::string kSecret = "<the secret that has leaked>";

std::string files_with_secret(const Node& node) {
  std::string names;
  for (const auto& file : fs::recursive_directory_iterator(node.data_directory())) {
    const std::string name = file.path().filename();
    if (file.is_regular_file() && name != "reserve" &&
        contents_of_file(file.path()).contains(kSecret))
      names += name;
  }
  return names;
}

class Purge : public testing::Test {
 protected:
  // Afterwards, the logs and the snapshots have the secret, whose key is deleted at revision 4.
  void leak(const std::vector<std::string>& options = {}) {
    ASSERT_TRUE(cluster_.start(options));
    expect_ok(cluster_[0].client(), "PUT /kv/kept", "value");
    expect_ok(cluster_[0].client(), "PUT /kv/secret", kSecret);
    for (const auto& node : cluster_.nodes()) expect_ok(node->client(), "POST /snapshot");
    expect_ok(cluster_[0].client(), "DELETE /kv/secret");
  }
  cli::CliResult purge(std::vector<std::string> words = {}) {
    words.insert(words.begin(), {"purge", "--endpoints", cluster_.leader().http_address()});
    return cli::run_cli(words);
  }

  Cluster cluster_;
};

TEST_F(Purge, RemovesValueOnlyWhenItIsCompacted) {
  leak();
  const auto settings = expect_ok(cluster_[0].client(), "GET /settings");
  EXPECT_TRUE(purge().out.contains("from revision 2 on"));
  EXPECT_EQ(cluster_[0].get("/kv/secret?revision=3").value().body, kSecret);
  expect_ok(cluster_[0].client(), "POST /compact?revision=4");
  expect_ok(cluster_[0].client(), "PUT /kv/kept", "newer");
  const cli::CliResult purged = purge();
  EXPECT_EQ(purged.code, cli::ExitCode::kOk) << purged.out << purged.error;
  for (const auto& node : cluster_.nodes()) {
    node->kill();
    EXPECT_EQ(files_with_secret(*node), "");
  }
  ASSERT_TRUE(cluster_.start());
  EXPECT_EQ(cluster_[0].get("/kv/kept?revision=4").value().body, "value");
  EXPECT_EQ(expect_ok(cluster_[0].client(), "GET /settings"), settings);
}

TEST_F(Purge, NamesMemberThatIsDownAndCopiesThatItLeaves) {
  leak(kAtLowestLevel);
  Node& down = cluster_.follower();
  down.kill();
  const std::string directory = down.data_directory();
  fs::copy(directory + "/snapshots", directory + "/before-recovery-1");
  const cli::CliResult partial = purge({"--compact"});
  EXPECT_EQ(partial.code, cli::ExitCode::kFailed);
  EXPECT_TRUE(partial.out.contains(down.id() + "  NOT purged")) << partial.out << partial.error;
  EXPECT_EQ(files_with_secret(cluster_.leader()), "");
  down.start();
  ASSERT_TRUE(cluster_.wait_until_ready());
  const cli::CliResult whole = purge({"--compact"});
  EXPECT_EQ(whole.code, cli::ExitCode::kOk) << whole.out << whole.error;
  EXPECT_TRUE(whole.out.contains(directory + "/before-recovery-1")) << whole.out;
  EXPECT_EQ(fs::remove_all(directory + "/before-recovery-1"), 2U);
  EXPECT_EQ(files_with_secret(down), "");
}

TEST_F(Purge, NamesEtcdsFolderOnlyWhileItHasData) {
  leak();
  const std::string folder = cluster_[0].data_directory() + "/member";
  fs::create_directories(folder + "/wal");
  std::ofstream(folder + "/wal/0.wal") << kSecret;
  EXPECT_TRUE(purge().out.contains(folder));
  fs::resize_file(folder + "/wal/0.wal", 0);
  EXPECT_FALSE(purge().out.contains(folder));
}

TEST_F(Purge, FailsWhileLastAnswerOfSessionHasCompactedValue) {
  leak();
  expect_ok(cluster_[0].client(), "PUT /kv/secret", kSecret);
  for (const std::string key : {"kept", "secret"}) {
    const std::string id = expect_ok(cluster_[0].client(), "POST /session").at("id").dump();
    const std::string body = R"({"success": [{"op": "get", "key": ")" + key + "\"}]}";
    const std::string headers =
        "Content-Type: application/json\r\nAnchor-Session: " + id + "\r\nAnchor-Sequence: 1\r\n";
    ASSERT_EQ(
        cluster_[0].client().request(io::HttpMethod::kPost, "/txn", {headers, body}).value().status,
        200);
  }
  expect_ok(cluster_[0].client(), "DELETE /kv/secret");
  const cli::CliResult refused = purge({"--compact"});
  EXPECT_EQ(refused.code, cli::ExitCode::kFailed);
  EXPECT_TRUE(refused.error.contains("anchorctl session close 2")) << refused.error;
  expect_ok(cluster_[0].client(), "DELETE /session/2");
  EXPECT_EQ(purge().code, cli::ExitCode::kOk);
  EXPECT_EQ(files_with_secret(cluster_[0]), "");
}

TEST(PurgeOfDictionaries, ReplacesThemOnlyIfHistoryMayGo) {
  constexpr std::uint64_t kKeys = 120;
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  Node& node = cluster[0];
  for (std::uint64_t i = 0; i < kKeys; ++i) {
    const bool leaks = i % 3 == 0;
    expect_ok(node.client(), (leaks ? "PUT /kv/db/" : "PUT /kv/other/") + std::to_string(i),
              json_value(10'000, i) + (leaks ? kSecret : ""));
  }
  ASSERT_TRUE(compression_becomes(node, [&](const auto& state) { return state.items() == kKeys; }));
  ASSERT_TRUE(saved_state(node).value().compression().current()->bytes().text().contains(kSecret));
  expect_ok(node.client(), "DELETE /kv/?prefix=db/");
  const cli::CliResult refused = cli::run_cli({"purge", "--endpoints", node.http_address()});
  EXPECT_EQ(refused.code, cli::ExitCode::kFailed);
  EXPECT_TRUE(refused.error.contains("purge --compact")) << refused.error;
  EXPECT_EQ(node.get("/kv/db/0?revision=2").value().status, 200);
  const cli::CliResult purged =
      cli::run_cli({"purge", "--compact", "--endpoints", node.http_address()});
  EXPECT_EQ(purged.code, cli::ExitCode::kOk) << purged.error;
  EXPECT_EQ(files_with_secret(node), "");
  EXPECT_TRUE(node.get("/kv/other/1").value().body == json_value(10'000, 1));
}

TEST(ChangeOfPrefixes, StaysOutOfLogBelowItsLevel) {
  const Cluster cluster(1);
  Node& node = cluster[0];
  node.start({"--feature-level", "7", "--digest-interval", "1h"});
  ASSERT_TRUE(cluster.wait_until_ready());
  expect_ok(node.client(), "PUT /kv/a", "1");
  const auto before = node.status()->at("commit_index").get<std::uint64_t>();
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(
        answer_to(node.client(), "POST /compression/excluded", R"({"add": [{"prefix": "a"}]})")
            .status,
        409);
  }
  // Servers sometimes add log entries of their own.
  EXPECT_LT(node.status()->at("commit_index").get<std::uint64_t>(), before + 5);
}

TEST(Shrinking, DefragmentReturnsSpaceOfDeletedValues) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  Node& node = cluster[0];
  const std::string value = random_value(1 << 20);
  for (int i = 0; i < 50; ++i) expect_ok(node.client(), "PUT /kv/k", value);
  expect_ok(node.client(), "PUT /kv/k", "last");
  expect_ok(node.client(), "POST /compact?revision=52");
  expect_ok(node.client(), "POST /v3/maintenance/defragment", "{}");
  ASSERT_TRUE(node.logs("shrank raft.db")) << node.output();
  EXPECT_LT(fs::file_size(node.data_directory() + "/raft.db"), 10U << 20);
  node.kill();
  ASSERT_TRUE(cluster.start());
  EXPECT_EQ(node.get("/kv/k").value().body, "last");
}

TEST(Shrinking, FileThatStaysMostlyFreeShrinksByItself) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start({"--snapshot-bytes", "200MiB", "--history-bytes", "0"}));
  Node& node = cluster[0];
  const std::string value = random_value(1 << 20);
  for (int i = 0; i < 180; ++i) expect_ok(node.client(), "PUT /kv/k", value);
  node.kill();
  ASSERT_TRUE(cluster.start());
  EXPECT_TRUE(fast_forward_until([&] {
    test_clock::pass(5s);
    return fs::file_size(node.data_directory() + "/raft.db") < 20U << 20;
  })) << node.output();
  EXPECT_TRUE(node.get("/kv/k").value().body == value);
}

}  // namespace
}  // namespace anchor::cluster::purge_test
