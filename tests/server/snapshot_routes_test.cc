#include <gtest/gtest.h>

#include "tests/server/routes_fixture.h"

namespace anchor::server::snapshot_routes_test {
namespace {

TEST(BackupRoutes, OnlyClientsThatAnnounceLevel6GetCompressedValues) {
  const auto reads_compression = [](const Headers& headers) {
    return std::get<SnapshotRequest>(parse(kGet, "/backup", headers)).reads_compression;
  };
  EXPECT_FALSE(reads_compression({}));
  EXPECT_FALSE(reads_compression({{"Anchor-Feature-Level", "5"}}));
  EXPECT_TRUE(reads_compression({{"anchor-feature-level", "6"}}));
  EXPECT_TRUE(reads_compression({{"Anchor-Feature-Level", "99"}}));
}

TEST(BackupRoutes, AgentWithoutHeaderKnowsLevel5) {
  EXPECT_EQ(std::get<LogRequest>(parse(kGet, "/backup/log")).known_level, 5U);
  const Headers headers{{"Anchor-Feature-Level", "6"}};
  EXPECT_EQ(std::get<LogRequest>(parse(kGet, "/backup/log?from=3", headers)).known_level, 6U);
}

TEST(BackupRoutes, RefuseInvalidLevel) {
  for (const char* target : {"/backup", "/backup/log"}) {
    for (const char* level : {"", "0", "six", "6, 6"}) {
      const std::string said = refusal(kGet, target, {{"Anchor-Feature-Level", level}});
      EXPECT_TRUE(said.starts_with("400 ") && said.contains("Anchor-Feature-Level")) << said;
    }
  }
}

}  // namespace
}  // namespace anchor::server::snapshot_routes_test
