#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/core/codec/golden.h"
#include "tests/core/kv/sample_users.h"
#include "tests/core/storage/snapshots.h"

// Servers of different versions compare digests and exchange snapshots. So for each feature level,
// the same commands must always give the same digest and the same bytes.
namespace anchor::storage::feature_levels_test {
namespace {

// Returns commands that leave keys, history, leases, and sessions with each kind of stored answer.
std::vector<kv::Command> writes() {
  const Bytes value = Bytes::copy_of("value");
  const kv::KeyRange keys = kv::KeyRange::of_prefix("a");
  const std::vector<kv::CommandBody> bodies{
      kv::DeleteRange{keys},
      kv::Put{"a1", value, kv::Always{}, true, kv::LeaseId(1)},
      kv::Put{"a2", value, kv::Always{}, true, {}, 5s},
      kv::Put{"a2", value, kv::IfAbsent{}},
      kv::Transaction{{}, {kv::PutOperation{"a3", value, true}, kv::GetOperation{keys}}, {}},
      kv::Delete{"a3", kv::Always{}, true}};
  std::vector<kv::Command> commands{kv::GrantLease{9s}, put_of("a", "first")};
  kv::SessionId session;
  for (const kv::CommandBody& body : bodies) {
    commands.emplace_back(kv::OpenSession{});
    commands.emplace_back(body, kv::SessionWrite{++session, 1});
  }
  return commands;
}

kv::Store after_writes(kv::Store store) {
  for (const kv::Command& command : writes()) store.apply(kv::by(kv::kAnna, command));
  return store;
}

kv::Store level_two() {
  kv::Store store = after_writes(kv::with_users());
  const kv::Role ops{"ops", {kv::Right::kOperate, kv::Right::kBackup}, {kv::KeyRange()}};
  store.apply(kv::by(kv::kAdmin, kv::ChangeAccess{kv::SetRole{ops}}));
  store.apply(kv::by(kv::kAdmin, kv::ChangeAccess{kv::AddUser{"carl", {"ops", "app"}, "", "p"}}));
  return store;
}

// The digest and the file are those of a version that knows only level 1.
TEST(FeatureLevels, LevelOneHasRecordedDigestAndSnapshot) {
  const kv::Store store = after_writes({});
  EXPECT_EQ(store.digest(), 0x3eee21293d167722U);
  codec::expect_golden("snapshot", "level_1", file_of(meta_at(9, 2), store));
}

TEST(FeatureLevels, LevelTwoHasRecordedDigestAndSnapshot) {
  EXPECT_EQ(level_two().digest(), 0x450148791083f444U);
  codec::expect_golden("snapshot", "level_2", file_of(meta_at(9, 2), level_two()));
}

TEST(FeatureLevels, SnapshotKeepsUsersRolesAndOwners) {
  kv::Store store = level_two();
  // These roles fill several blocks.
  for (int i = 0; i < 10; ++i) {
    const kv::Role role{std::to_string(i), {}, {kv::KeyRange::of_prefix(std::string(16'000, 'k'))}};
    store.apply(kv::by(kv::kAdmin, kv::ChangeAccess{kv::SetRole{role}}));
  }
  auto read = read_file(file_of(meta_at(9, 2), store));
  ASSERT_TRUE(read) << read.error().message;
  EXPECT_EQ(read->store.access().find_token(kv::token_hash('a')), kv::kAnna);
  std::vector<kv::Command> commands = writes();
  commands.emplace_back(kv::ChangeAccess{kv::AddToken{"carl", kv::token_hash('c')}});
  for (const Caller& caller : {Caller(), kv::kBert, kv::kAnna, kv::kAdmin}) {
    for (const kv::Command& command : commands) {
      EXPECT_EQ(read->store.apply(kv::by(caller, command)), store.apply(kv::by(caller, command)));
    }
  }
  EXPECT_EQ(read->store.digest(), store.digest());
}

}  // namespace
}  // namespace anchor::storage::feature_levels_test
