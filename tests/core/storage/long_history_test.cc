#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/kv/store/store_restorer.h"
#include "tests/core/storage/snapshots.h"

// A history with several kept trees, in memory and in snapshots.
namespace anchor::storage::long_history_test {
namespace {

using Keys = std::map<std::string, std::string>;

kv::Store store_with_history(std::uint64_t history_bytes) {
  kv::Store store = raised();
  store.apply(kv::ChangeSettings{{{"history_bytes", history_bytes}}});
  return store;
}

void put(kv::Store& store, const std::string& key, const std::string& value) {
  store.apply(kv::Put{key, Bytes::copy_of(value), kv::Always{}});
}

void expect_state(const kv::Store& store, kv::Revision at, const Keys& expected) {
  const kv::RangeView view = store.view({}, at).value();
  Keys found;
  for (kv::RangeView::Reader reader(view); reader.peek();) {
    const kv::ItemRef& item = reader.next();
    ASSERT_TRUE(found.empty() || found.rbegin()->first < item->key());
    found.emplace(item->key(), item->copy_of_value());
  }
  ASSERT_EQ(found, expected) << at.value();
  ASSERT_EQ(view.count(), expected.size());
  for (const std::string key : {"0/same start/1", "1/same start/7"}) {
    const kv::ItemRef item = store.find(key, at).value();
    ASSERT_EQ(item ? item->copy_of_value() : "", expected.contains(key) ? expected.at(key) : "");
  }
}

TEST(LongHistory, EveryPastStateIsReadBeforeAndAfterSnapshot) {
  kv::Store store = store_with_history(64 << 10);
  std::map<kv::Revision, Keys> states;
  Keys keys;
  Random random(1);
  for (int i = 0; i < 2000; ++i) {
    const std::string key =
        std::to_string(random.below(2)) + "/same start/" + std::to_string(random.below(40));
    if (random.one_in(8)) {
      store.apply(kv::DeleteRange{kv::KeyRange::of_prefix(key)});
      std::erase_if(keys, [&](const auto& each) { return each.first.starts_with(key); });
    } else {
      put(store, key, keys[key] = std::to_string(i));
    }
    states[store.revision()] = keys;
  }
  ASSERT_GT(store.oldest_readable(), kv::Revision(1));
  const auto file = file_of(meta_at(9, 2), store);
  const kv::Store restored = read_file(file).value().store;
  EXPECT_TRUE(file_of(meta_at(9, 2), restored) == file);
  for (kv::Revision at = store.oldest_readable(); at <= store.revision(); ++at) {
    ASSERT_NO_FATAL_FAILURE(expect_state(store, at, states[at]));
    ASSERT_NO_FATAL_FAILURE(expect_state(restored, at, states[at]));
  }
}

TEST(LongHistory, SnapshotHasEachValueOnce) {
  kv::Store store = store_with_history(64 << 20);
  for (int i = 0; i < 100; ++i) put(store, std::to_string(i % 50), std::string(10'000, 'v'));
  const auto size = static_cast<double>(file_of(meta_at(9, 2), store).size());
  EXPECT_NEAR(size, 100 * 10'000, 30'000);
  EXPECT_NEAR(size, static_cast<double>(store.snapshot_bytes()), 20'000);
}

TEST(LongHistory, RestoreRefusesUndosThatDoNotFitKeys) {
  const auto restores = [](const std::string& key, kv::Revision revision) {
    kv::Store::Restorer restorer({.revision = kv::Revision(2),
                                  .compacted = kv::Revision(1),
                                  .next_lease = kv::LeaseId(1),
                                  .next_session = kv::SessionId(1),
                                  .settings = {}});
    EXPECT_TRUE(restorer.add(kv::Item::create("a", {}, {kv::Revision(2), kv::Revision(2), 1})));
    restorer.add_undo({revision, kv::Item::create(key, {}, {})});
    return restorer.finish().has_value();
  };
  EXPECT_TRUE(restores("a", kv::Revision(2)));
  EXPECT_FALSE(restores("b", kv::Revision(2)));
  EXPECT_FALSE(restores("a", kv::Revision(3)));
}

TEST(LongHistory, CompactionFreesMemoryInSteps) {
  kv::Store store = store_with_history(1 << 20);
  // Memory that the copy shares is not freed, so the copy has only the first changes.
  kv::Store copy;
  for (int i = 0; i < 20'000; ++i) {
    if (i == 2000) copy = store;
    put(store, std::to_string(i * 7919 % 5000), "v");
  }
  store.apply(kv::Compact{store.revision()});
  EXPECT_EQ(store.history().held(), 20'000U);
  int steps = 0;
  for (; store.history().has_unused(); ++steps) store.release_memory(64);
  EXPECT_GT(steps, 10);
  EXPECT_LT(store.history().held(), 5000U);
  EXPECT_EQ(copy.view({}, kv::Revision(1001))->count(), 1000U);
}

}  // namespace
}  // namespace anchor::storage::long_history_test
