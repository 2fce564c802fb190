#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "core/raft/types/configuration.h"
#include "core/storage/snapshot_codec.h"
#include "tests/core/kv/compressed_values.h"

namespace anchor::storage::snapshot_release_test {
namespace {

// Each compressed item in memory has a reference to its dictionary, so these count the items.
TEST(SnapshotWriter, ReleasesItemsAsItWritesThem) {
  constexpr long kKeys = 20'000;
  kv::Store store = kv::compressing_store();
  for (long number = 0; number < kKeys; ++number) {
    const std::string key = std::to_string(number);
    kv::Put put{key, kv::compressed_run(key, 'x', 1), kv::Always{}};
    put.compressed = true;
    store.apply(put);
  }
  store.apply(kv::Compact{store.revision()});
  const kv::SharedDictionary dictionary = store.compression().current();
  const auto members = std::make_shared<const raft::Configuration>(
      raft::founding_configuration({{.id = raft::ServerId("n1")}}));
  SnapshotWriter writer(
      {raft::ClusterId(1), {raft::Index(9), raft::Term(1)}, raft::Index(1), members},
      std::move(store));
  ASSERT_GT(dictionary.use_count(), kKeys);
  while (dictionary.use_count() > kKeys) ASSERT_TRUE(writer.next());
  EXPECT_GT(dictionary.use_count(), kKeys / 2);
  while (dictionary.use_count() > 10) ASSERT_TRUE(writer.next());
}

}  // namespace
}  // namespace anchor::storage::snapshot_release_test
