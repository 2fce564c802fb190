#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_cluster.h"

// anchorctl snapshot, with real servers.
namespace anchor::cluster::snapshot_test {
namespace {

using cli::ExitCode;
using nlohmann::json;

TEST(SnapshotCommand, InspectReportsContentsOfSavedSnapshot) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  const Node& node = cluster.follower();
  ASSERT_EQ(node.put("/kv/a", std::string(700'000, 'a'))->status, 200);
  ASSERT_EQ(node.put("/kv/b?ttl=1h", "b")->status, 200);
  ASSERT_EQ(node.request(io::HttpMethod::kPost, "/session")->status, 200);

  const std::string path = cluster.path_of("saved");
  const auto saved =
      cli::run_cli({"snapshot", "save", path, "-o", "json", "--endpoints", node.http_address()});
  ASSERT_EQ(saved.code, ExitCode::kOk) << saved.error;
  const auto inspected = cli::run_cli({"snapshot", "inspect", path, "-o", "json"});
  ASSERT_EQ(inspected.code, ExitCode::kOk) << inspected.error;

  json found = json::parse(inspected.out);
  const json status = *node.status();
  EXPECT_EQ(found["digest"], status["digest"]);
  EXPECT_EQ(found["revision"], status["revision"]);
  EXPECT_EQ(found["keys"], 2);
  EXPECT_EQ(found["leases"], 1);
  EXPECT_EQ(found["sessions"], 1);
  EXPECT_EQ(found["members"].size(), 3U);
  EXPECT_EQ(found["settings"], json::parse(node.get("/settings")->body));
  found.update(json::parse(saved.out));
  EXPECT_EQ(found, json::parse(inspected.out));
}

}  // namespace
}  // namespace anchor::cluster::snapshot_test
