#include "core/kv/store/store_restorer.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/core/kv/commands.h"

namespace anchor::kv::store_test {
namespace {

Put put_of(std::string key, std::string_view value, Condition condition = Always{}) {
  return {.key = std::move(key), .value = Bytes::copy_of(value), .condition = condition};
}
Put wanting_previous(Put put) {
  put.want_previous = true;
  return put;
}
Delete delete_of(std::string key, Condition condition = Always{}) {
  return {.key = std::move(key), .condition = condition};
}

bool failed(const CommandResult& result) {
  return std::holds_alternative<ConditionFailed>(result);
}
bool invalid(const CommandResult& result) {
  return std::holds_alternative<InvalidCommand>(result);
}

// --- Revisions and versions, as in etcd ---------------------------------------------------------

TEST(Store, StartsEmptyAtRevisionOne) {
  const Store store;
  EXPECT_EQ(store.revision(), Revision(1));
  EXPECT_TRUE(store.tree().empty());
  EXPECT_FALSE(store.find("a"));
}

TEST(Store, FirstWriteCreatesKey) {
  Store store;
  EXPECT_EQ(store.apply(put_of("a", "1")), CommandResult(PutDone{Revision(2)}));
  const ItemRef item = store.find("a");
  ASSERT_TRUE(item);
  EXPECT_EQ(item->copy_of_value(), "1");
  EXPECT_EQ(item->create_revision(), Revision(2));
  EXPECT_EQ(item->mod_revision(), Revision(2));
  EXPECT_EQ(item->version(), 1u);
  EXPECT_EQ(item->lease(), LeaseId(0));
}

TEST(Store, LaterWriteKeepsCreateRevisionAndIncrementsVersion) {
  Store store;
  store.apply(put_of("a", "1"));
  store.apply(put_of("b", "1"));
  store.apply(put_of("a", "2"));
  const ItemRef item = store.find("a");
  EXPECT_EQ(item->create_revision(), Revision(2));
  EXPECT_EQ(item->mod_revision(), Revision(4));
  EXPECT_EQ(item->version(), 2u);
}

TEST(Store, WritingSameValueCreatesRevision) {
  Store store;
  store.apply(put_of("a", "1"));
  EXPECT_EQ(store.apply(put_of("a", "1")), CommandResult(PutDone{Revision(3)}));
  EXPECT_EQ(store.find("a")->version(), 2u);
}

TEST(Store, DeletingKeyCreatesRevision) {
  Store store;
  store.apply(put_of("a", "1"));
  EXPECT_EQ(store.apply(delete_of("a")), CommandResult(DeleteDone{Revision(3), true}));
  EXPECT_FALSE(store.find("a"));
  EXPECT_EQ(store.revision(), Revision(3));
}

TEST(Store, DeletingMissingKeyCreatesNoRevision) {
  Store store;
  store.apply(put_of("a", "1"));
  EXPECT_EQ(store.apply(delete_of("b")), CommandResult(DeleteDone{Revision(2), false}));
  EXPECT_EQ(store.revision(), Revision(2));
}

TEST(Store, RecreatedKeyStartsAtVersionOne) {
  Store store;
  store.apply(put_of("a", "1"));
  store.apply(put_of("a", "2"));
  store.apply(delete_of("a"));
  store.apply(put_of("a", "3"));
  const ItemRef item = store.find("a");
  EXPECT_EQ(item->create_revision(), Revision(5));
  EXPECT_EQ(item->version(), 1u);
}

TEST(Store, ReturnsPreviousItemOnRequest) {
  Store store;
  EXPECT_FALSE(std::get<PutDone>(store.apply(wanting_previous(put_of("a", "1")))).previous);
  const ItemRef first = store.find("a");
  const auto put = std::get<PutDone>(store.apply(wanting_previous(put_of("a", "2"))));
  EXPECT_TRUE(equal(put.previous, first));
  EXPECT_FALSE(std::get<PutDone>(store.apply(put_of("a", "3"))).previous);
  const ItemRef third = store.find("a");
  const auto erased = std::get<DeleteDone>(store.apply(Delete{"a", Always{}, true}));
  EXPECT_TRUE(equal(erased.previous, third));
}

// Otherwise a small value would keep the whole buffer of its log entry in memory.
TEST(Store, CopiesValuesFromCommands) {
  Store store;
  const Bytes encoded = encode_command(put_of("a", "1"));
  store.apply(encoded);
  const ByteView value = store.find("a")->stored_value();
  const bool inside =
      value.data() >= encoded.data() && value.data() < encoded.data() + encoded.size();
  EXPECT_FALSE(inside);
}

// --- Conditions ---------------------------------------------------------------------------------

TEST(Store, IfAbsentFailsForExistingKey) {
  Store store;
  EXPECT_FALSE(failed(store.apply(put_of("a", "1", IfAbsent{}))));
  EXPECT_EQ(store.apply(put_of("a", "2", IfAbsent{})),
            CommandResult(ConditionFailed{Revision(2), Revision(2)}));
  EXPECT_EQ(store.find("a")->copy_of_value(), "1");
}

TEST(Store, IfPresentFailsForMissingKey) {
  Store store;
  EXPECT_EQ(store.apply(put_of("a", "1", IfPresent{})),
            CommandResult(ConditionFailed{Revision(1), Revision(0)}));
  store.apply(put_of("a", "2"));
  EXPECT_FALSE(failed(store.apply(put_of("a", "3", IfPresent{}))));
}

TEST(Store, IfModRevisionRequiresLatestRevision) {
  Store store;
  store.apply(put_of("a", "1"));
  store.apply(put_of("a", "2"));
  EXPECT_EQ(store.apply(put_of("a", "3", IfModRevision{Revision(2)})),
            CommandResult(ConditionFailed{Revision(3), Revision(3)}));
  EXPECT_FALSE(failed(store.apply(put_of("a", "3", IfModRevision{Revision(3)}))));
}

TEST(Store, IfModRevisionFailsForMissingKey) {
  Store store;
  EXPECT_EQ(store.apply(put_of("a", "1", IfModRevision{Revision(1)})),
            CommandResult(ConditionFailed{Revision(1), Revision(0)}));
}

TEST(Store, DeleteChecksConditions) {
  Store store;
  store.apply(put_of("a", "1"));
  EXPECT_TRUE(failed(store.apply(delete_of("a", IfAbsent{}))));
  EXPECT_TRUE(failed(store.apply(delete_of("a", IfModRevision{Revision(9)}))));
  EXPECT_TRUE(failed(store.apply(delete_of("b", IfPresent{}))));
  EXPECT_FALSE(failed(store.apply(delete_of("b", IfAbsent{}))));
  EXPECT_FALSE(failed(store.apply(delete_of("a", IfModRevision{Revision(2)}))));
  EXPECT_FALSE(store.find("a"));
}

TEST(Store, FailedConditionChangesNothing) {
  Store store;
  store.apply(put_of("a", "1"));
  const std::uint64_t digest = store.digest();
  store.apply(put_of("a", "2", IfAbsent{}));
  EXPECT_EQ(store.digest(), digest);
  EXPECT_EQ(store.revision(), Revision(2));
}

// --- Limits -------------------------------------------------------------------------------------

TEST(Store, AcceptsKeysOf1To4096Bytes) {
  Store store;
  EXPECT_TRUE(invalid(store.apply(put_of("", "1"))));
  EXPECT_FALSE(invalid(store.apply(put_of(std::string(kKeyBytes, 'k'), "1"))));
  EXPECT_TRUE(invalid(store.apply(put_of(std::string(kKeyBytes + 1, 'k'), "1"))));
  EXPECT_TRUE(invalid(store.apply(delete_of(""))));
  EXPECT_TRUE(invalid(store.apply(delete_of(std::string(kKeyBytes + 1, 'k')))));
}

TEST(Store, AcceptsEmptyValuesAndValuesUpToLimit) {
  Store store;
  EXPECT_FALSE(invalid(store.apply(put_of("a", ""))));
  EXPECT_FALSE(invalid(store.apply(put_of("a", std::string(kValueBytes, 'v')))));
  EXPECT_TRUE(invalid(store.apply(put_of("a", std::string(kValueBytes + 1, 'v')))));
}

TEST(Store, InvalidCommandChangesNothing) {
  Store store;
  store.apply(put_of("a", "1"));
  const std::uint64_t digest = store.digest();
  EXPECT_TRUE(invalid(store.apply(Bytes())));
  EXPECT_TRUE(invalid(store.apply(Bytes::copy_of("no command"))));
  EXPECT_TRUE(invalid(store.apply(put_of("", "1"))));
  EXPECT_EQ(store.digest(), digest);
}

// --- Restoring (tests/sim/model_test.cc compares a store with the data model) -------------------

// Returns a store that is rebuilt from the parts that a snapshot holds.
Result<Store> restored(const Store& store) {
  Store::Restorer restorer({.revision = store.revision(),
                            .compacted = store.history().compacted(),
                            .next_lease = store.leases().next_id(),
                            .next_session = store.sessions().next_id(),
                            .settings = store.settings(),
                            .digest_check = store.digest_check()});
  for (auto at = store.tree().begin(); at.valid(); at.next()) {
    if (auto added = restorer.add(at.item()); !added) return std::unexpected(added.error());
  }
  for (std::size_t at = 0; at < store.history().size(); ++at) {
    if (auto added = restorer.add(store.history()[at]); !added) {
      return std::unexpected(added.error());
    }
  }
  for (auto at = store.leases().table().tree().begin(); at.valid(); at.next()) {
    if (auto added = restorer.add_lease(at.item()); !added) return std::unexpected(added.error());
  }
  for (auto at = store.sessions().table().tree().begin(); at.valid(); at.next()) {
    if (auto added = restorer.add_session(at.item()); !added) {
      return std::unexpected(added.error());
    }
  }
  if (auto set = restorer.set_compaction(store.compaction()); !set) {
    return std::unexpected(set.error());
  }
  return restorer.finish();
}

RC_GTEST_PROP(Store, IsRestoredFromItsParts, ()) {
  Store store;
  for (const Command& command : draw_commands()) store.apply(command);
  const auto again = restored(store);
  RC_ASSERT(again.has_value());
  again->tree().check_invariants();
  RC_ASSERT(again->revision() == store.revision());
  RC_ASSERT(again->tree().size() == store.tree().size());
  RC_ASSERT(again->size_bytes() == store.size_bytes());
  RC_ASSERT(again->history().size_bytes() == store.history().size_bytes());
  RC_ASSERT(again->settings() == store.settings());
  RC_ASSERT(again->digest() == store.digest());
  RC_ASSERT(again->recomputed_digest() == store.digest());
}

RC_GTEST_PROP(Store, RestoredStoreBehavesLikeOriginal, ()) {
  Store store;
  for (const Command& command : draw_commands()) store.apply(command);
  Store again = *restored(store);
  for (const Command& command : draw_commands()) {
    RC_ASSERT((store.apply(command) == again.apply(command)));
    RC_ASSERT(store.digest() == again.digest());
  }
}

// --- Reads at past revisions ---------------------------------------------------------------------

Transaction put_all(int from, int count) {
  Transaction transaction;
  for (int key = from; key < from + count; ++key) {
    transaction.success.push_back(PutOperation{.key = std::to_string(100'000 + key), .value = {}});
  }
  return transaction;
}

// Returns the largest number of changes that a read at any past revision visits.
std::size_t most_looked_at(const Store& store) {
  std::size_t most = 0;
  for (Revision at = store.history().compacted(); at < store.revision(); ++at) {
    std::size_t changes = 0;
    store.history().visit(store.history().nearest_tree(at, store.tree()).revision, at, {},
                          [&](const Change&) { ++changes; });
    most = std::max(most, changes);
  }
  return most;
}

// A server does nothing else during a read, so its cost must not grow with the history.
TEST(StoreHistory, ReadsVisitFewChangesInLongHistory) {
  constexpr std::size_t kFew = 8000;
  Store store;
  store.apply(ChangeSettings{{{"history_bytes", 2 << 20}}});
  for (int from = 0; from < 20'000; from += 100) store.apply(put_all(from, 100));
  EXPECT_LT(most_looked_at(store), kFew);
  store.apply(DeleteRange{});
  for (int from = 0; from < 1000; from += 100) store.apply(put_all(from, 100));
  EXPECT_LT(most_looked_at(store), kFew) << "after a revision with many changes";
  EXPECT_LT(most_looked_at(*restored(store)), kFew);
  EXPECT_EQ(store.view({}, Revision(101))->count(), 10'000U);
  EXPECT_EQ(store.view({}, Revision(201))->count(), 20'000U);
  EXPECT_EQ(store.view({}, Revision(202))->count(), 0U);
  EXPECT_EQ(restored(store)->view({}, Revision(101))->count(), 10'000U);
}

TEST(StoreHistory, CompactionFreesOldChanges) {
  Store store;
  store.apply(ChangeSettings{{{"history_revisions", 10}, {"history_bytes", 1 << 20}}});
  for (int from = 0; from < 20'000; from += 100) store.apply(put_all(from, 100));
  EXPECT_LT(store.history().held(), 9000U);
  EXPECT_EQ(store.view({}, store.history().compacted())->count(), 19'000U);
}

TEST(StoreHistory, RestoreRefusesChangesThatDoNotLeadToCurrentKeys) {
  Store store;
  store.apply(put_of("a", "1"));
  Store::Restorer restorer({.revision = store.revision(),
                            .compacted = Revision(1),
                            .next_lease = LeaseId(1),
                            .next_session = SessionId(1),
                            .settings = {}});
  EXPECT_TRUE(restorer.add(store.history()[0]));
  EXPECT_FALSE(restorer.finish()) << "the history creates a key that the store lacks";
}

// --- Digest -------------------------------------------------------------------------------------

RC_GTEST_PROP(Store, DigestMatchesRecomputedDigest, ()) {
  Store store;
  for (const Command& command : draw_commands()) {
    store.apply(command);
    RC_ASSERT(store.digest() == store.recomputed_digest());
  }
}

TEST(Store, EqualStatesHaveEqualDigests) {
  Store direct, roundabout;
  direct.apply(put_of("a", "1"));
  direct.apply(put_of("b", "2"));
  roundabout.apply(put_of("a", "1"));
  roundabout.apply(delete_of("c"));
  roundabout.apply(put_of("a", "9", IfAbsent{}));
  roundabout.apply(put_of("b", "2"));
  EXPECT_EQ(direct.digest(), roundabout.digest());
}

TEST(Store, DigestCoversWholeState) {
  // The resulting states differ in values, keys, revisions or versions.
  const std::vector<std::vector<Command>> histories = {
      {put_of("a", "1"), put_of("b", "1")},
      {put_of("a", "1"), put_of("b", "2")},
      {put_of("a", "1"), put_of("c", "1")},
      {put_of("b", "1"), put_of("a", "1")},
      {put_of("a", "1"), put_of("b", "1"), delete_of("b")},
      {put_of("a", "1"), put_of("a", "1")},
      {put_of("a", "1")},
      {put_of("ab", "1")},
      {put_of("a", "b1")},
      {},
  };
  std::map<std::uint64_t, std::size_t> digests;
  for (std::size_t i = 0; i < histories.size(); ++i) {
    Store store;
    for (const Command& command : histories[i]) store.apply(command);
    const auto [found, added] = digests.emplace(store.digest(), i);
    EXPECT_TRUE(added) << i << " and " << found->second;
  }
}

// --- Refreshing a key that has a TTL ------------------------------------------------------------

TEST(KeyWithTtl, CanBeRefreshedWhenQuotaAndLeasesAreExhausted) {
  Store store;
  store.apply(ChangeSettings{{{"quota_bytes", 4096}, {"lease_count", 1}}});
  Put put = put_of("me", "here");
  put.ttl = 30s;
  ASSERT_TRUE(std::holds_alternative<PutDone>(store.apply(put)));
  for (int key = 0;
       std::holds_alternative<PutDone>(store.apply(put_of(std::to_string(key), "")));) {
    ++key;
  }
  EXPECT_TRUE(std::holds_alternative<PutDone>(store.apply(put)));
  EXPECT_EQ(store.leases().size(), 1U);
  put.key = "another";
  EXPECT_TRUE(std::holds_alternative<LeasesFull>(store.apply(put)));
}

}  // namespace
}  // namespace anchor::kv::store_test
