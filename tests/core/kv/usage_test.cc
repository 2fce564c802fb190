#include "core/kv/keys/usage.h"

#include <gtest/gtest.h>

#include <string>

#include "core/base/random.h"
#include "core/kv/store/store.h"

namespace anchor::kv::usage_test {
namespace {

// Many folders are only in the history.
Store store_with_folders() {
  Store store;
  for (std::uint64_t i = 0; i < 600; ++i) {
    std::string key;
    for (std::uint64_t bits = mix64(i); key.size() <= i % 7; bits /= 4) key += "ab/\xff"[bits % 4];
    store.apply(Put{key, Bytes::copy_of(std::string(i % 50, 'v')), Always{}});
    if (i % 3 == 0) store.apply(Delete{key, Always{}});
  }
  return store;
}

PrefixUsage counted(const Store& store, const PrefixUsage& folder) {
  PrefixUsage sum{folder.prefix, folder.depth};
  const RangeView view = store.view(KeyRange::of_prefix(folder.prefix));
  for (RangeView::Reader reader(view); reader.peek(); ++sum.keys)
    sum.bytes += item_bytes(*reader.next());
  for (std::size_t at = 0; at < store.history().size(); ++at) {
    if (!store.history()[at].key().starts_with(folder.prefix)) continue;
    ++sum.changes;
    sum.history_bytes += store.history()[at].size_bytes();
  }
  return sum;
}

TEST(Usage, EachFolderHasAllKeysAndChangesWithItsPrefix) {
  const Store store = store_with_folders();
  for (const char* prefix : {"", "/", "a", "\xff"}) {
    const Usage usage = usage_of(store.tree(), store.history(), {prefix, 2, 10'000});
    EXPECT_EQ(usage.total, counted(store, usage.total));
    EXPECT_GT(usage.folders.size(), 10U);
    for (const PrefixUsage& folder : usage.folders) EXPECT_EQ(folder, counted(store, folder));
  }
}

TEST(Usage, LimitKeepsLargestFolders) {
  const Store store = store_with_folders();
  Usage all = usage_of(store.tree(), store.history(), {.depth = 3, .limit = 10'000});
  const Usage few = usage_of(store.tree(), store.history(), {.depth = 3, .limit = 5});
  EXPECT_EQ(few.omitted, all.folders.size() - 5);
  all.folders.resize(5);
  EXPECT_EQ(few.folders, all.folders);
  EXPECT_EQ(few.total.bytes, store.size_bytes());
  EXPECT_EQ(few.total.history_bytes, store.history().size_bytes());
}

}  // namespace
}  // namespace anchor::kv::usage_test
