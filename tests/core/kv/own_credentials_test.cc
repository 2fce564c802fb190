// What feature level 5 adds to users and logins.

#include <gtest/gtest.h>

#include <variant>

#include "tests/core/kv/sample_users.h"

namespace anchor::kv::own_credentials_test {
namespace {

class OwnCredentials : public testing::Test {
 protected:
  OwnCredentials() {
    store_.apply(by(kAdmin, ChangeAccess{ChangeUser{.name = "anna", .password_hash = "old"}}));
    by_password_ = {kAnna.user, store_.access().find_user("anna")->password->number};
  }
  void TearDown() override { EXPECT_EQ(store_.digest(), store_.recomputed_digest()); }

  void raise() { store_.apply(by(kAdmin, ChangeSettings{{{"feature_level", 5}}})); }
  template <typename Wanted>
  bool gives(const Caller& caller, const Command& command) {
    return std::holds_alternative<Wanted>(store_.apply(encode_command(command, caller)));
  }

  Store store_ = at_etcd_level(with_users());
  Caller by_password_;
  const Caller by_certificate_{kAnna.user, kAnna.user.value()};
  const ChangeAccess new_password_{ChangeOwnPassword{"new"}};
  const ChangeAccess new_token_{ReplaceOwnToken{token_hash('n')}};
};

TEST_F(OwnCredentials, LevelFourGivesResultsOfReleasedServers) {
  const std::uint64_t before = store_.digest();
  EXPECT_TRUE(gives<InvalidCommand>(by_password_, new_password_));
  EXPECT_TRUE(gives<InvalidCommand>({}, new_token_));
  EXPECT_TRUE(gives<ChangeRefused>(kAdmin, ChangeAccess{AddUser{"system:node"}}));
  EXPECT_EQ(store_.digest(), before);
  EXPECT_TRUE(gives<LoggedIn>(kAnna, LogIn{token_hash('t'), 1, 10}));
  EXPECT_TRUE(gives<InvalidCommand>(kAnna, LogIn{token_hash('t'), 2, 20, 1}));
  EXPECT_EQ(store_.logins().expires_s(1), 10U);
}

TEST_F(OwnCredentials, OnlyPasswordReplacesPassword) {
  raise();
  EXPECT_TRUE(gives<Denied>({}, new_password_));
  EXPECT_TRUE(gives<ChangeRefused>(kAnna, new_password_));
  EXPECT_TRUE(gives<ChangeRefused>(by_certificate_, new_password_));
  EXPECT_TRUE(gives<AccessChanged>(by_password_, new_password_));
  EXPECT_EQ(store_.access().find_user("anna")->password->hash, "new");
  EXPECT_TRUE(gives<Denied>(by_password_, new_password_));
}

TEST_F(OwnCredentials, OnlyTokenReplacesToken) {
  raise();
  EXPECT_TRUE(gives<ChangeRefused>(by_password_, new_token_));
  EXPECT_TRUE(gives<ChangeRefused>(by_certificate_, new_token_));
  EXPECT_TRUE(gives<AccessChanged>(kAnna, new_token_));
  EXPECT_FALSE(store_.access().find_token(token_hash('a')));
  EXPECT_EQ(store_.access().find_token(token_hash('n')).value().user, kAnna.user);
  EXPECT_TRUE(gives<Denied>(kAnna, new_token_));
}

TEST_F(OwnCredentials, OnlyNamesOfUsersMayContainColon) {
  raise();
  EXPECT_TRUE(gives<AccessChanged>(kAdmin, ChangeAccess{AddUser{"system:node:db1"}}));
  EXPECT_TRUE(gives<ChangeRefused>(kAdmin, ChangeAccess{AddUser{":node"}}));
  EXPECT_TRUE(gives<ChangeRefused>(kAdmin, ChangeAccess{SetRole{{"system:nodes"}}}));
}

TEST_F(OwnCredentials, LoginIsRenewedOnlyByItsHolderAndInTime) {
  raise();
  ASSERT_TRUE(gives<LoggedIn>(kAnna, LogIn{token_hash('t'), 1, 10}));
  EXPECT_TRUE(gives<Denied>(kBert, LogIn{token_hash('t'), 2, 20, 1}));
  EXPECT_TRUE(gives<Denied>(kAnna, LogIn{token_hash('x'), 2, 20, 1}));
  EXPECT_TRUE(gives<Denied>(kAnna, LogIn{token_hash('t'), 10, 20, 1}));
  EXPECT_TRUE(gives<LoggedIn>(kAnna, LogIn{token_hash('t'), 9, 20, 1}));
  EXPECT_TRUE(gives<LoggedIn>(kAnna, LogIn{token_hash('t'), 3, 15, 1}));
  EXPECT_EQ(store_.logins().expires_s(1), 20U);
  EXPECT_EQ(store_.logins().table().size(), 1U);
}

TEST(RenewedLogin, OutlivesNewerOnesAlsoAfterSnapshot) {
  const LogIn login{token_hash('t'), 1, 10};
  Logins saved;
  for (int i = 0; i < 2; ++i) saved.add(login, kAnna, Logins::Order::kByExpiry);
  ASSERT_TRUE(saved.renew({login.token_hash, 2, 20, 1}, kAnna));
  Logins logins;
  for (auto at = saved.table().tree().begin(); at.valid(); at.next())
    ASSERT_TRUE(logins.restore(at.item()));
  for (std::size_t i = 0; i < Logins::kMaxCount; ++i)
    logins.add(login, kAnna, Logins::Order::kByExpiry);
  EXPECT_EQ(logins.table().size(), Logins::kMaxCount);
  EXPECT_TRUE(logins.find(1, login.token_hash, 15));
  EXPECT_FALSE(logins.find(2, login.token_hash, 1));
}

}  // namespace
}  // namespace anchor::kv::own_credentials_test
