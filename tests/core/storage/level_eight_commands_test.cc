#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "tests/core/codec/golden.h"
#include "tests/core/kv/sample_users.h"
#include "tests/core/storage/snapshots.h"

// The commands and results that begin with feature level 8. Level 7 must behave as its release did.
namespace anchor::storage::level_eight_commands_test {
namespace {

using Prefixes = std::vector<std::string>;

kv::Put put_of(const std::string& key, kv::LeaseId lease = {}) {
  return {key, Bytes::copy_of("value"), kv::Always{}, false, lease};
}

kv::Command drop_through(std::uint64_t revision) {
  return kv::by(Caller::server(), kv::DropHistory{kv::Revision(revision)});
}

kv::Command prefix_change(const Prefixes& added, const Prefixes& removed) {
  return kv::by(kv::kAdmin, kv::ChangeCompression{.added = added, .removed = removed});
}

// Returns a store with users, whose history has the revisions 2 to 4.
kv::Store store_at(std::uint64_t level) {
  kv::Store store = kv::at_level(level, kv::with_users());
  for (int i = 0; i < 3; ++i) store.apply(kv::by(kv::kAnna, put_of("a")));
  return store;
}

template <typename Kind>
bool gives(kv::Store& store, const kv::Command& command) {
  return std::holds_alternative<Kind>(store.apply(kv::encode_command(command)));
}

TEST(LevelEightCommands, MatchGoldenFiles) {
  codec::expect_golden("command", "drop_history", kv::encode_command(drop_through(3)));
  codec::expect_golden("command", "change_prefixes",
                       kv::encode_command(prefix_change({"a", "b"}, {"c"})));
}

TEST(LevelEightCommands, AreInvalidAtLevelSevenForEveryCaller) {
  kv::Store store = store_at(7);
  const std::uint64_t digest = store.digest();
  for (const kv::Command& command : {drop_through(3), prefix_change({"a"}, {})}) {
    EXPECT_TRUE(gives<kv::InvalidCommand>(store, command));
    EXPECT_TRUE(gives<kv::InvalidCommand>(store, kv::by(kv::kAnna, command)));
  }
  EXPECT_EQ(store.digest(), digest);
}

TEST(LevelEightCommands, DropOfHistoryIncludesItsRevisionAndLeavesSettings) {
  kv::Store store = store_at(8);
  const kv::Settings settings = store.settings();
  EXPECT_TRUE(gives<kv::Denied>(store, kv::by(kv::kAdmin, drop_through(3))));
  EXPECT_TRUE(gives<kv::Unmet>(store, drop_through(5)));
  for (const std::uint64_t revision : {3U, 3U, 2U}) {
    EXPECT_TRUE(gives<kv::CompactionDone>(store, drop_through(revision)));
    EXPECT_EQ(store.history().size(), 1U);
    EXPECT_EQ(store.find("a", kv::Revision(3)).value()->version(), 2U);
  }
  EXPECT_EQ(read_file(file_of(meta_at(9, 2), store)).value().store.digest(), store.digest());
  EXPECT_TRUE(gives<kv::CompactionDone>(store, drop_through(4)));
  EXPECT_EQ(store.history().size(), 0U);
  EXPECT_EQ(store.compaction(), kv::Revision());
  EXPECT_EQ(store.settings(), settings);
}

TEST(LevelEightCommands, PrefixesChangeSinglyAndOnlyNewOnesRetireDictionaries) {
  kv::Store store = store_at(8);
  const kv::Compression::Rules& rules = store.compression().rules();
  EXPECT_TRUE(gives<kv::Denied>(store, kv::by(kv::kAnna, prefix_change({"a"}, {}))));
  EXPECT_TRUE(gives<kv::CompressionChanged>(store, prefix_change({"b"}, {})));
  EXPECT_EQ(rules.first_usable, 2U);
  EXPECT_TRUE(gives<kv::CompressionChanged>(
      store, prefix_change({"b", "b1"}, {"/kubernetes.io/secrets/"})));
  EXPECT_EQ(rules.first_usable, 2U);
  EXPECT_EQ(rules.excluded, (Prefixes{"/registry/secrets/", "b", "b1"}));
}

TEST(LevelEightCommands, RefusedChangeOfPrefixesChangesNothing) {
  kv::Store store = store_at(8);
  const std::uint64_t digest = store.digest();
  Prefixes many;
  for (std::size_t i = 1; i < kv::Compression::kExcludedMost; ++i)
    many.push_back(std::to_string(i));
  EXPECT_TRUE(gives<kv::ChangeRefused>(store, prefix_change(many, {})));
  EXPECT_TRUE(gives<kv::ChangeRefused>(store, prefix_change({"a"}, {"absent"})));
  EXPECT_TRUE(gives<kv::InvalidCommand>(store, prefix_change({"a", ""}, {})));
  EXPECT_EQ(store.digest(), digest);
  EXPECT_TRUE(gives<kv::CompressionChanged>(store, prefix_change(many, {"/registry/secrets/"})));
}

// Anna may write the prefixes "a", "c" and "lock/m/".
TEST(LevelEightCommands, UserAttachesKeysOnlyToLeasesWhoseKeysItMayWrite) {
  const kv::LeaseId lease(1);
  const kv::Transaction attach{{}, {}, {kv::PutOperation{"a9", {}, false, lease}}};
  const std::vector<kv::Command> commands{put_of("a9", lease), attach,
                                          kv::Transaction{{}, {attach}, {}}};
  for (const std::uint64_t level : {7U, 8U}) {
    for (const std::string other : {"0", "a5", "b", "d", "z"}) {
      // A lease from before access control has no owner.
      kv::Store store;
      store.apply(kv::GrantLease{10s});
      for (const char* key : {"a1", "a2", "c", "lock/m/1"}) store.apply(put_of(key, lease));
      store.apply(put_of(other, lease));
      store = kv::at_level(level, kv::with_users(store));
      for (const kv::Command& command : commands) {
        EXPECT_EQ(gives<kv::Denied>(store, kv::by(kv::kAnna, command)), level == 8 && other != "a5")
            << level << " " << other;
        EXPECT_FALSE(gives<kv::Denied>(store, kv::by(kv::kAdmin, command)));
      }
    }
  }
}

}  // namespace
}  // namespace anchor::storage::level_eight_commands_test
