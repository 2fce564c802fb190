#include <gtest/gtest.h>

#include "tests/server/routes_fixture.h"

namespace anchor::server::backup_routes_test {
namespace {

TEST(BackupRoutes, ClientKnowsTheAnnouncedLevelOrElseAll) {
  const auto known_level = [](const Headers& headers) {
    return std::get<SnapshotRequest>(parse(kGet, "/backup", headers)).known_level;
  };
  EXPECT_EQ(known_level({}), kv::kFeatureLevel);
  EXPECT_EQ(known_level({{"Anchor-Feature-Level", "4"}}), 4U);
  EXPECT_EQ(known_level({{"anchor-feature-level", "6"}}), 6U);
  EXPECT_EQ(known_level({{"Anchor-Feature-Level", "99"}}), 99U);
}

TEST(BackupRoutes, AgentWithoutHeaderKnowsNoLevel) {
  EXPECT_EQ(std::get<LogRequest>(parse(kGet, "/backup/log")).known_level, 0U);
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
}  // namespace anchor::server::backup_routes_test
