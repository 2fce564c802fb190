#include "core/kv/users/access.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "tests/core/kv/sample_users.h"

namespace anchor::kv::access_test {
namespace {

using Reason = ChangeRefused::Reason;
using Names = std::vector<std::string>;
constexpr auto kDone = std::nullopt;

class AccessTest : public testing::Test {
 protected:
  // Returns why the change was refused. Checks that only a successful change alters the digest.
  std::optional<Reason> change(decltype(ChangeAccess::change) what) {
    const std::uint64_t before = access_.digest();
    const auto done = access_.apply({std::move(what)});
    EXPECT_EQ(access_.digest() != before, done.has_value());
    return done ? kDone : std::optional(done.error().reason);
  }
  bool known(const Caller& caller) const { return !access_.check(caller, Right::kUser); }
  void TearDown() override { EXPECT_EQ(access_.digest(), access_.recomputed_digest()); }

  Access access_ = with_users().access();
};

// --- Credentials --------------------------------------------------------------------------------

TEST_F(AccessTest, TokenIsFoundOnlyByItsWholeHash) {
  EXPECT_EQ(access_.find_token(token_hash('a')), kAnna);
  EXPECT_FALSE(access_.find_token(token_hash('a').substr(1) + "x"));
  EXPECT_FALSE(access_.find_token(token_hash('a').substr(1)));
  EXPECT_FALSE(access_.find_token(""));
}

TEST_F(AccessTest, CallerNeedsCredentialOfItsOwnUser) {
  EXPECT_TRUE(known(kAnna));
  EXPECT_TRUE(known({kAnna.user, kAnna.user.value()}));  // a certificate
  EXPECT_TRUE(known(Caller::server()));
  EXPECT_FALSE(known({kAnna.user, kBert.credential}));
  EXPECT_FALSE(known({kAnna.user, 0}));
  EXPECT_FALSE(known({}));
}

TEST_F(AccessTest, RevokingTokenKeepsOtherTokens) {
  ASSERT_EQ(change(AddToken{"anna", token_hash('n')}), kDone);
  EXPECT_TRUE(known(kAnna));
  ASSERT_EQ(change(RevokeToken{"anna", kAnna.credential}), kDone);
  EXPECT_FALSE(known(kAnna));
  EXPECT_FALSE(access_.find_token(token_hash('a')));
  EXPECT_TRUE(known(access_.find_token(token_hash('n')).value()));
}

TEST_F(AccessTest, NewPasswordRevokesOldOne) {
  ASSERT_EQ(change(ChangeUser{.name = "anna", .password_hash = "one"}), kDone);
  const Caller old{kAnna.user, access_.find_user("anna")->password->number};
  ASSERT_EQ(change(ChangeUser{"anna", Names()}), kDone);
  EXPECT_TRUE(known(old));
  ASSERT_EQ(change(ChangeUser{.name = "anna", .password_hash = "one"}), kDone);
  EXPECT_FALSE(known(old));
  ASSERT_EQ(change(ChangeUser{.name = "anna", .password_hash = ""}), kDone);
  EXPECT_FALSE(access_.find_user("anna")->password);
}

TEST_F(AccessTest, NewUserWithSameNameIsAnotherUser) {
  const Access before = access_;
  ASSERT_EQ(change(RemoveUser{"anna"}), kDone);
  ASSERT_EQ(change(AddUser{"anna", {"app"}, token_hash('a')}), kDone);
  EXPECT_FALSE(known(kAnna));
  EXPECT_TRUE(access_.check_use(access_.find_token(token_hash('a')).value(), kAnna.user));
  EXPECT_EQ(before.find_token(token_hash('a')), kAnna);
}

// --- Changes ------------------------------------------------------------------------------------

TEST_F(AccessTest, RemovedRoleDoesNotReturnToItsUsers) {
  const Role app = *access_.roles().at("app");
  ASSERT_EQ(change(RemoveRole{"app"}), kDone);
  ASSERT_EQ(change(SetRole{app}), kDone);
  EXPECT_EQ(access_.check(kBert, Right::kRead, "a"),
            (Denied{Right::kRead, "bert", KeyRange::of_key("a")}));
}

TEST_F(AccessTest, RefusesInvalidChanges) {
  for (const std::string& name : Names{"", "-a", "a b", "a/b", ":a", std::string(65, 'a')}) {
    EXPECT_EQ(change(AddUser{name}), Reason::kInvalid) << name;
    EXPECT_EQ(change(SetRole{{name}}), Reason::kInvalid) << name;
  }
  EXPECT_EQ(change(SetRole{{"a:b"}}), Reason::kInvalid);
  EXPECT_EQ(change(AddUser{"0._@-" + std::string(59, 'Z')}), kDone);
  EXPECT_EQ(change(SetRole{{"root"}}), Reason::kInvalid);
  EXPECT_EQ(change(RemoveRole{"root"}), Reason::kInvalid);
  EXPECT_EQ(change(SetRole{{"r", {Right::kOwner}}}), Reason::kInvalid);
  EXPECT_EQ(change(AddToken{"anna", "short"}), Reason::kInvalid);
  EXPECT_EQ(change(AddUser{"u", {}, "", std::string(257, 'p')}), Reason::kInvalid);
  EXPECT_EQ(change(AddUser{"anna"}), Reason::kExists);
  EXPECT_EQ(change(AddToken{"anna", token_hash('b')}), Reason::kExists);
  EXPECT_EQ(change(ChangeUser{"anna", Names{"missing"}}), Reason::kNotFound);
  EXPECT_EQ(change(RemoveUser{"missing"}), Reason::kNotFound);
  EXPECT_EQ(change(RemoveRole{"missing"}), Reason::kNotFound);
  EXPECT_EQ(change(RevokeToken{"anna", kBert.credential}), Reason::kNotFound);
  EXPECT_TRUE(known(kAnna));
}

TEST_F(AccessTest, LastRootKeepsItsRight) {
  EXPECT_EQ(change(RemoveUser{"admin"}), Reason::kLastRoot);
  EXPECT_EQ(change(ChangeUser{"admin", Names{"app"}}), Reason::kLastRoot);
  ASSERT_EQ(change(SetRole{{"app", {Right::kRoot}}}), kDone);
  EXPECT_EQ(change(RemoveUser{"admin"}), kDone);
  EXPECT_EQ(change(SetRole{{"app"}}), Reason::kLastRoot);
  EXPECT_EQ(change(RemoveRole{"app"}), Reason::kLastRoot);
}

TEST_F(AccessTest, RecoveryReplacesOldestTokenAtLimit) {
  for (const char letter : std::string("2345678")) {
    ASSERT_EQ(change(AddToken{"admin", token_hash(letter)}), kDone);
  }
  EXPECT_EQ(change(AddToken{"admin", token_hash('9')}), Reason::kLimit);
  ASSERT_EQ(change(AddUser{"a-newer-root", {"root"}}), kDone);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(change(RecoverRoot{token_hash('9')}), kDone);
  EXPECT_EQ(access_.find_token(token_hash('9')).value().user, kAdmin.user);
  EXPECT_FALSE(known(kAdmin));
  EXPECT_TRUE(access_.find_token(token_hash('2')));
}

TEST_F(AccessTest, LimitsSizeOfRole) {
  Role role{.name = "r", .read = {KeyRange::of_prefix(std::string(kMaxRoleBytes, 'k'))}};
  EXPECT_EQ(change(SetRole{role}), kDone);
  role.write = {KeyRange::of_prefix("k")};
  EXPECT_EQ(change(SetRole{role}), Reason::kLimit);
  role.read.clear();
  while (role.read.size() < kMaxRangesPerRole) {
    role.read.push_back(KeyRange::of_key(std::to_string(role.read.size())));
  }
  EXPECT_EQ(change(SetRole{role}), Reason::kLimit);
  role.write.clear();
  EXPECT_EQ(change(SetRole{role}), kDone);
}

TEST_F(AccessTest, LimitsNumberOfRoles) {
  Names names;
  while (access_.roles().size() < kMaxRoles) {
    names.push_back(std::to_string(names.size()));
    ASSERT_EQ(change(SetRole{{names.back()}}), kDone);
  }
  EXPECT_EQ(change(SetRole{{"more"}}), Reason::kLimit);
  EXPECT_EQ(change(SetRole{{"app"}}), kDone);
  names.resize(kMaxRolesPerUser + 1);
  EXPECT_EQ(change(ChangeUser{"anna", names}), Reason::kLimit);
  names.pop_back();
  EXPECT_EQ(change(ChangeUser{"anna", names}), kDone);
}

TEST_F(AccessTest, LimitsNumberOfUsers) {
  while (access_.users().size() < kMaxUsers) {
    ASSERT_EQ(change(AddUser{std::to_string(access_.users().size())}), kDone);
  }
  EXPECT_EQ(change(AddUser{"more"}), Reason::kLimit);
  EXPECT_EQ(change(AddToken{"anna", token_hash('n')}), kDone);
}

TEST_F(AccessTest, RestoreRefusesUserWithoutItsRole) {
  std::vector<ItemRef> records;
  for (auto at = access_.records().begin(); at.valid(); at.next()) records.push_back(at.item());
  EXPECT_EQ(Access::restore(records).value().digest(), access_.digest());
  std::erase_if(records, [](const ItemRef& record) { return record->key() == "role/app"; });
  EXPECT_FALSE(Access::restore(records));
  EXPECT_FALSE(Access::restore({Item::create("user/anna", as_bytes("invalid"), {})}));
}

// --- Rights -------------------------------------------------------------------------------------

TEST_F(AccessTest, OnlyRootAndOperateIncludeOtherRights) {
  const std::vector rights{Right::kMonitor, Right::kOperate, Right::kBackup, Right::kRoot};
  Names table;
  for (const Right has : rights) {
    ASSERT_EQ(change(SetRole{{"app", {has}}}), kDone);
    std::string& row = table.emplace_back();
    for (const Right needs : rights) row += access_.check(kAnna, needs) ? '-' : 'x';
    row += access_.check(kAnna, Right::kRead, "a") ? '-' : 'x';
  }
  EXPECT_EQ(table, (Names{"x----", "xx---", "--x--", "xxxxx"}));
}

TEST_F(AccessTest, RangesFollowChangesOfRoleButCopyKeepsOldOnes) {
  ASSERT_EQ(change(SetRole{{.name = "x", .read = {KeyRange::of_prefix("old/")}}}), kDone);
  ASSERT_EQ(change(ChangeUser{"anna", Names{"x"}}), kDone);
  const Access copy = access_;
  ASSERT_EQ(change(SetRole{{.name = "x", .read = {KeyRange::of_prefix("new/")}}}), kDone);
  EXPECT_TRUE(access_.check(kAnna, Right::kRead, "old/1"));
  EXPECT_FALSE(access_.check(kAnna, Right::kRead, "new/1"));
  EXPECT_TRUE(access_.check(kAnna, Right::kWrite, "new/1"));
  ASSERT_EQ(change(RemoveRole{"x"}), kDone);
  EXPECT_TRUE(access_.check(kAnna, Right::kRead, "new/1"));
  EXPECT_FALSE(copy.check(kAnna, Right::kRead, "old/1"));
  EXPECT_TRUE(copy.check(kAnna, Right::kRead, "new/1"));
}

// All ranges begin and end at one of a few keys, so it suffices to try these keys.
TEST_F(AccessTest, RangeIsAllowedIfRolesTogetherCoverEachKey) {
  const Names keys{"", "a", std::string("a\0", 2), "aa", "ab", "b", "b\xff", "c", "\xff"};
  Random random(1);
  const auto any_range = [&] {
    KeyRange range{keys[random.below(keys.size())], {}};
    if (!random.one_in(8)) range.end = keys[random.below(keys.size())];
    return range;
  };
  const Names roles{"x", "y", "z"};
  for (int round = 0; round < 500; ++round) {
    std::vector<KeyRange> granted;
    for (const std::string& name : roles) {
      Role role{.name = name, .write = {KeyRange()}};
      for (int i = 0; i < 2; ++i) role.read.push_back(granted.emplace_back(any_range()));
      ASSERT_EQ(change(SetRole{role}), kDone);
    }
    // In the other rounds, only the roles change.
    if (round % 3 == 0) {
      ASSERT_EQ(change(ChangeUser{"anna", roles}), kDone);
    }
    for (int i = 0; i < 20; ++i) {
      const KeyRange wanted = any_range();
      bool covered = true;
      for (const std::string& key : keys) {
        const bool readable =
            std::ranges::any_of(granted, [&](const KeyRange& each) { return each.contains(key); });
        ASSERT_EQ(!access_.check(kAnna, Right::kRead, key), readable) << round;
        covered = covered && (readable || !wanted.contains(key));
      }
      ASSERT_EQ(!access_.check(kAnna, Right::kRead, wanted), covered) << round;
    }
  }
}

}  // namespace
}  // namespace anchor::kv::access_test
