#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "core/storage/snapshot_codec.h"
#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/core/base/sample_values.h"

// POST /snapshot and GET /backup.
namespace anchor::cluster::backup_test {
namespace {

using io::HttpMethod;
using nlohmann::json;

Result<storage::Snapshot> read(const HttpAnswer& backup) {
  storage::SnapshotReader reader;
  if (auto taken = reader.take(as_bytes(backup.body)); !taken) {
    return std::unexpected(taken.error());
  }
  return reader.finish();
}

class BackupOfAServer : public testing::Test {
 protected:
  void SetUp() override {
    // Keep the digest checks from adding entries to the log during a test.
    ASSERT_TRUE(cluster_.start({"--digest-interval", "1h"}));
    ASSERT_EQ(follower().put("/kv/a", "first")->status, 200);
  }
  const Node& follower() const { return cluster_.follower(); }
  static json take_snapshot(const Node& node) {
    const auto answer = node.request(HttpMethod::kPost, "/snapshot");
    EXPECT_EQ(answer->status, 200) << answer->body;
    return json::parse(answer->body);
  }

  Cluster cluster_;
};

TEST_F(BackupOfAServer, SnapshotIsTakenOnRequest) {
  const Node& asked = follower();
  const json taken = take_snapshot(asked);
  const json status = *asked.status();
  EXPECT_EQ(taken.at("index"), status.at("applied_index"));
  EXPECT_EQ(taken.at("revision"), status.at("revision"));
  EXPECT_EQ(taken.at("digest"), status.at("digest"));
  EXPECT_GT(taken.at("bytes"), 0);
  // Nothing has changed, so the server returns the same snapshot.
  EXPECT_EQ(take_snapshot(asked), taken);
  ASSERT_EQ(asked.put("/kv/a", "second")->status, 200);
  EXPECT_GT(take_snapshot(asked).at("index"), taken.at("index"));
}

// anchorctl must get a backup within its short timeout.
using BackupAlone = BackupOfAServer;

TEST_F(BackupAlone, AnchorctlAvoidsServerThatIsCutOffAndSavesLastSurvivorOnRequest) {
  ASSERT_TRUE(cluster_.wait_until_equal());
  Node& lone = cluster_.follower();
  const std::vector<Node*> others = cluster_.others(lone);
  lone.kill();
  ASSERT_EQ(cluster_.leader().put("/kv/a", "second")->status, 200);
  // All return on other ports, and the lone server is told no address of the others.
  for (Node* node : others) node->kill();
  Node cut_off(lone.id(), lone.data_directory());
  Node first(others[0]->id(), others[0]->data_directory());
  Node second(others[1]->id(), others[1]->data_directory());
  cut_off.start();
  first.start({"--peers", second.peer_address()});
  second.start({"--peers", first.peer_address()});
  ASSERT_TRUE(fast_forward_until(
      [&] { return cut_off.status() && first.is_ready() && second.is_ready(); }));
  EXPECT_EQ(first.get("/backup")->header("Anchor-Stale"), "");

  const std::string file = cluster_.path_of("saved");
  const auto save = [&](const char* timeout) {
    const auto saved =
        cli::run_cli({"-q", "snapshot", "save", file, "--allow-stale", "--timeout", timeout,
                      "--endpoints", cut_off.http_address() + "," + first.http_address()},
                     "");
    EXPECT_EQ(saved.code, cli::ExitCode::kOk) << saved.error;
    EXPECT_TRUE(cli::run_cli({"export", "--from", file}, "").out.contains("second"));
    return saved.error;
  };
  EXPECT_EQ(save("60s"), "");
  second.kill();
  ASSERT_TRUE(fast_forward_until([&] { return first.get("/kv/a")->status == 503; }));
  const std::string warning = save("4s");
  EXPECT_TRUE(warning.starts_with("warning: " + first.http_address())) << warning;
  EXPECT_TRUE(warning.contains("may lack acknowledged writes: those of the last ")) << warning;
  EXPECT_EQ(first.get("/backup")->header("Anchor-Stale"), "true");
  EXPECT_TRUE(save("1s").starts_with("warning: ")) << "less than a server waits for a leader";
}

TEST_F(BackupAlone, AnchorctlPrefersLastSurvivorToAnotherCluster) {
  Cluster other(1);
  ASSERT_TRUE(other.start());
  Node& survivor = cluster_.leader();
  for (Node* node : cluster_.others(survivor)) node->kill();
  const std::string file = cluster_.path_of("saved");
  const auto saved =
      cli::run_cli({"snapshot", "save", file, "--allow-stale", "--timeout", "2s", "--endpoints",
                    survivor.http_address() + "," + other[0].http_address()},
                   "");
  EXPECT_TRUE(saved.error.contains("belongs to another cluster")) << saved.error;
  EXPECT_TRUE(cli::run_cli({"export", "--from", file}, "").out.contains(R"("key":"a")"));
}

TEST_F(BackupOfAServer, ContainsAllAcknowledgedWrites) {
  const Node& asked = follower();
  for (const std::string value : {"second", "third"}) {
    ASSERT_EQ(asked.put("/kv/a", value)->status, 200);
    const auto backup = asked.get("/backup");
    ASSERT_TRUE(backup);
    ASSERT_EQ(backup->status, 200) << backup->body;
    EXPECT_EQ(backup->header("Content-Type"), "application/octet-stream");
    EXPECT_EQ(backup->header("Content-Length"), std::to_string(backup->body.size()));
    const auto snapshot = read(*backup);
    ASSERT_TRUE(snapshot) << snapshot.error().message;
    EXPECT_EQ(snapshot->store.find("a")->copy_of_value(), value);
    EXPECT_EQ(backup->header("Anchor-Revision"),
              std::to_string(snapshot->store.revision().value()));
    EXPECT_EQ(backup->header("Anchor-Digest"), asked.status()->at("digest").get<std::string>());
  }
}

TEST_F(BackupOfAServer, IsRefusedToClientThatCannotReadItsLevel) {
  const auto backup = follower().request(HttpMethod::kGet, "/backup",
                                         {.header_lines = "Anchor-Feature-Level: 6\r\n"});
  EXPECT_EQ(backup.value().status, 409);
}

// The backup is larger than the output that a server buffers for a client.
TEST_F(BackupOfAServer, IsSentToSeveralClientsDuringWrites) {
  const Node& asked = follower();
  const std::string value = random_value(1 << 20);
  for (int i = 0; i < 4; ++i) {
    ASSERT_EQ(asked.put("/kv/large" + std::to_string(i), value)->status, 200);
  }
  std::vector<HttpClient> clients;
  for (int i = 0; i < 4; ++i) {
    clients.push_back(asked.client());
    ASSERT_TRUE(clients.back().send(HttpMethod::kGet, "/backup"));
  }
  // The clients do not read yet.
  for (int i = 0; i < 20; ++i) ASSERT_EQ(asked.put("/kv/a", "later")->status, 200);
  for (HttpClient& client : clients) {
    const auto backup = client.receive();
    ASSERT_TRUE(backup) << backup.error().message;
    const auto snapshot = read(*backup);
    ASSERT_TRUE(snapshot) << snapshot.error().message;
    EXPECT_EQ(snapshot->store.find("large3")->value_size(), value.size());
  }
}

// A backup is most important when the other servers are lost.
TEST_F(BackupOfAServer, WorksWithoutQuorum) {
  const FastForward fast;
  const Node& alone = follower();
  for (Node* other : cluster_.others(alone)) other->kill();
  const auto backup = alone.get("/backup");
  ASSERT_TRUE(backup);
  EXPECT_EQ(backup->status, 200);
  EXPECT_TRUE(read(*backup));
}

}  // namespace
}  // namespace anchor::cluster::backup_test
