#include "server/node/client_accounts.h"

#include <gtest/gtest.h>

#include <string>

namespace anchor::server::client_accounts_test {
namespace {

TEST(KeyFolder, HasAtMostTwoLevelsAndNoLastPart) {
  EXPECT_EQ(KeyFolder("/registry/pods/default/web").text(), "/registry/pods/");
  EXPECT_EQ(KeyFolder("app/secret").text(), "app/");
  EXPECT_EQ(KeyFolder("secret").text(), "");
  EXPECT_EQ(KeyFolder("a/" + std::string(4000, 'x') + "/").text(), "a/");
}

TEST(ClientAccounts, FindHeavyClientAndItsPrefixAmongAnyNumber) {
  ClientAccounts accounts;
  for (std::uint64_t client = 2; client < 20'000; ++client) {
    accounts.add_traffic(client,
                         {.kind = "address", .name = std::to_string(client), .requests = 1});
    if (client > 3000) {
      accounts.add_traffic(1, {.kind = "user", .name = "greedy", .requests = 1});
      accounts.add_work(1, KeyFolder(client % 2 == 0 ? "hot/" : std::to_string(client) + "/"), 500);
    }
    ASSERT_LE(accounts.size(), ClientAccounts::kAccountsMost);
    if (client % 5000 == 0) accounts.end_period(1s);
  }
  const monitor::ClientLoads loads = accounts.loads();
  EXPECT_EQ(loads.front().title(), "user greedy");
  EXPECT_EQ(loads.front().prefix, "hot/");
  EXPECT_EQ(loads.back().title(), "others");
  for (int i = 0; i < 20; ++i) accounts.end_period(1s);
  EXPECT_EQ(accounts.size(), 0U);
}

}  // namespace
}  // namespace anchor::server::client_accounts_test
