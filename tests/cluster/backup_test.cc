#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "core/storage/snapshot_codec.h"
#include "tests/cluster/harness/test_cluster.h"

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
    auto options = cluster_.founding_options();
    options.insert(options.end(), {"--digest-interval", "1h"});
    for (const auto& node : cluster_.nodes()) node->start(options);
    ASSERT_TRUE(cluster_.wait_until_ready());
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
    EXPECT_EQ(as_text(snapshot->store.find("a")->value()), value);
    EXPECT_EQ(backup->header("Anchor-Revision"),
              std::to_string(snapshot->store.revision().value()));
    EXPECT_EQ(backup->header("Anchor-Digest"), asked.status()->at("digest").get<std::string>());
  }
}

// The backup is larger than the output that a server buffers for a client.
TEST_F(BackupOfAServer, IsSentToSeveralClientsDuringWrites) {
  const Node& asked = follower();
  const std::string value(1 << 20, 'v');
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
    EXPECT_EQ(snapshot->store.find("large3")->value().size(), value.size());
  }
}

// A backup is most important when the other servers are lost.
TEST_F(BackupOfAServer, WorksWithoutQuorum) {
  const Node& alone = follower();
  for (Node* other : cluster_.others(alone)) other->kill();
  const auto backup = alone.get("/backup");
  ASSERT_TRUE(backup);
  EXPECT_EQ(backup->status, 200);
  EXPECT_TRUE(read(*backup));
}

}  // namespace
}  // namespace anchor::cluster::backup_test
