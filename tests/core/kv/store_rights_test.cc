#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/kv/store/store.h"
#include "tests/core/kv/sample_users.h"

namespace anchor::kv::store_rights_test {
namespace {

constexpr auto kAllowed = std::nullopt;

Put put(std::string key, bool previous = false, LeaseId lease = {}) {
  return {std::move(key), Bytes::copy_of("v"), Always{}, previous, lease};
}

Command in_session(CommandBody body, std::uint64_t sequence) {
  return {std::move(body), SessionWrite{SessionId(1), sequence}};
}

// Returns a transaction with the operation in the branch that is not taken.
Transaction otherwise(Operation operation) {
  return {{}, {}, {std::move(operation)}};
}

class StoreRights : public testing::Test {
 protected:
  // Applies the command and returns the missing right. Checks that a refusal changes nothing.
  std::optional<Right> lacks(const Caller& caller, const Command& command) {
    const std::uint64_t before = store_.digest();
    const CommandResult result = store_.apply(encode_command(command, caller));
    const auto* denied = std::get_if<Denied>(&result);
    if (denied == nullptr) return kAllowed;
    EXPECT_EQ(store_.digest(), before);
    return denied->right;
  }
  void enable(bool on) { ASSERT_EQ(lacks(kAdmin, ChangeAccess{SwitchAccess{on}}), kAllowed); }

  Store store_ = with_users();
};

TEST_F(StoreRights, EachCommandNeedsItsRights) {
  const auto prefix = KeyRange::of_prefix;
  const std::vector<std::pair<Command, std::optional<Right>>> cases{
      {put("a", true), kAllowed},
      {put("b"), Right::kWrite},
      {put("c"), kAllowed},
      {put("c", true), Right::kRead},
      {Put{"c", Bytes(), IfAbsent{}}, Right::kRead},
      {Delete{"b", Always{}}, Right::kWrite},
      {Delete{"c", Always{}}, kAllowed},
      {Delete{"c", Always{}, true}, Right::kRead},
      {Delete{"c", IfPresent{}}, Right::kRead},
      {DeleteRange{prefix("c")}, kAllowed},
      {DeleteRange{{"a", "d"}}, Right::kWrite},
      {Transaction{}, kAllowed},
      {Transaction{{Compare{.key = "c", .target = CompareTarget::kExists}}, {}, {}}, Right::kRead},
      {Transaction{{}, {GetOperation{prefix("c")}}, {}}, Right::kRead},
      {otherwise(GetOperation{{"a", "c"}}), kAllowed},
      {otherwise(PutOperation{"b", Bytes(), false}), Right::kWrite},
      {otherwise(PutOperation{"c", Bytes(), true}), Right::kRead},
      {otherwise(DeleteOperation{prefix("b"), false}), Right::kWrite},
      {otherwise(DeleteOperation{prefix("c"), true}), Right::kRead},
      {GrantLease{1s}, kAllowed},
      {RevokeLease{LeaseId(99)}, kAllowed},
      {OpenSession{}, kAllowed},
      {CloseSession{SessionId(99)}, kAllowed},
      {ChangeSettings{}, Right::kOperate},
      {ChangeAccess{RecoverRoot{token_hash('n')}}, Right::kRoot},
      {ChangeAccess{SwitchAccess{false}}, Right::kRoot}};
  for (std::size_t i = 0; i < cases.size(); ++i) {
    const auto& [command, missing] = cases[i];
    EXPECT_EQ(lacks({}, command), Right::kUser) << i;
    EXPECT_EQ(lacks(kAnna, command), missing) << i;
    EXPECT_EQ(lacks(kAdmin, command), kAllowed) << i;
  }
}

TEST_F(StoreRights, OnlyServersExpireAndCompareDigests) {
  for (const Command& command :
       std::vector<Command>{ExpireLeases{}, ExpireSessions{}, CheckDigest{}, JudgeDigest{}}) {
    EXPECT_NE(lacks(kAdmin, command), kAllowed);
    EXPECT_EQ(lacks(Caller::server(), command), kAllowed);
  }
}

TEST_F(StoreRights, OnlyEnablingNeedsRootWhileAccessControlIsOff) {
  enable(false);
  EXPECT_EQ(lacks({}, put("b")), kAllowed);
  EXPECT_EQ(lacks({}, ChangeAccess{RemoveUser{"bert"}}), kAllowed);
  EXPECT_EQ(lacks({}, ChangeAccess{SwitchAccess{true}}), Right::kUser);
  EXPECT_EQ(lacks(kAnna, ChangeAccess{SwitchAccess{true}}), Right::kRoot);
}

TEST_F(StoreRights, ChangesOfUsersAreInvalidAtLevelOne) {
  Store store;
  for (const Command& command : access_setup()) {
    if (command == raise_level()) continue;
    EXPECT_EQ(store.apply(command), CommandResult(InvalidCommand{}));
  }
  EXPECT_EQ(store.digest(), Store().digest());
}

TEST_F(StoreRights, OnlyOwnerAndRootUseLease) {
  const LeaseId lease(1);
  ASSERT_EQ(lacks(kAnna, GrantLease{1s}), kAllowed);
  EXPECT_EQ(lacks(kBert, put("a", false, lease)), Right::kOwner);
  EXPECT_EQ(lacks(kBert, otherwise(PutOperation{"a", Bytes(), false, lease})), Right::kOwner);
  EXPECT_EQ(lacks(kBert, RevokeLease{lease}), Right::kOwner);
  EXPECT_EQ(lacks(kAdmin, put("z", false, lease)), kAllowed);
  EXPECT_EQ(lacks(kAnna, RevokeLease{lease}), kAllowed);
  EXPECT_FALSE(store_.find("z"));
}

TEST_F(StoreRights, OnlyOwnerAndRootUseSession) {
  ASSERT_EQ(lacks(kAnna, OpenSession{}), kAllowed);
  EXPECT_EQ(lacks(kAnna, in_session(put("a"), 1)), kAllowed);
  EXPECT_EQ(lacks(kBert, in_session(put("a"), 1)), Right::kOwner);
  EXPECT_EQ(lacks(kBert, in_session(put("a"), 2)), Right::kOwner);
  EXPECT_EQ(lacks(kBert, CloseSession{SessionId(1)}), Right::kOwner);
  EXPECT_EQ(lacks(kAdmin, in_session(put("a"), 2)), kAllowed);
  EXPECT_EQ(lacks(kAnna, in_session(put("a"), 2)), Right::kOwner);
  EXPECT_EQ(lacks(kAnna, CloseSession{SessionId(1)}), kAllowed);
}

TEST_F(StoreRights, AnyUserUsesOwnerlessSessionAndLeaseButOnlyRootEndsThem) {
  enable(false);
  ASSERT_EQ(lacks(kAnna, OpenSession{}), kAllowed);
  ASSERT_EQ(lacks(kAnna, GrantLease{1s}), kAllowed);
  enable(true);
  EXPECT_EQ(lacks(kBert, in_session(put("a", false, LeaseId(1)), 1)), kAllowed);
  EXPECT_EQ(lacks(kAnna, in_session(put("a"), 1)), Right::kOwner);  // the answer is bert's
  EXPECT_EQ(lacks(kAnna, in_session(put("a"), 2)), kAllowed);
  for (const Command& end :
       std::vector<Command>{CloseSession{SessionId(1)}, RevokeLease{LeaseId(1)}}) {
    EXPECT_EQ(lacks({}, end), Right::kUser);
    EXPECT_EQ(lacks(kAnna, end), Right::kOwner);
    EXPECT_EQ(lacks(kAdmin, end), kAllowed);
  }
}

TEST_F(StoreRights, AnswerFromBeforeAccessControlStaysWithItsWriter) {
  enable(false);
  ASSERT_EQ(lacks(kAnna, OpenSession{}), kAllowed);
  ASSERT_EQ(lacks(kAnna, in_session(put("a"), 1)), kAllowed);
  enable(true);
  EXPECT_EQ(lacks(kBert, in_session(put("a"), 1)), Right::kOwner);
  EXPECT_EQ(lacks(kAnna, in_session(put("a"), 1)), kAllowed);
}

TEST_F(StoreRights, StoredAnswerIsWithheldAfterReadRightIsLost) {
  ASSERT_EQ(lacks(kAnna, OpenSession{}), kAllowed);
  ASSERT_EQ(lacks(kAnna, put("a")), kAllowed);
  ASSERT_EQ(lacks(kAnna, in_session(put("a", true), 1)), kAllowed);
  EXPECT_EQ(lacks(kAnna, in_session(put("c"), 1)), kAllowed);
  ASSERT_EQ(lacks(kAdmin, ChangeAccess{SetRole{{.name = "app", .write = {KeyRange()}}}}), kAllowed);
  EXPECT_EQ(lacks(kAnna, in_session(put("c"), 1)), Right::kOwner);
}

}  // namespace
}  // namespace anchor::kv::store_rights_test
