#include "server/etcd/messages/etcd_sorting.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/core/kv/compressed_values.h"

namespace anchor::etcd::etcd_sorting_test {
namespace {

TEST(EtcdSorting, MergedRunsHaveTheOrderOfPlainValues) {
  kv::Store store = kv::compressing_store();
  for (std::uint64_t i = 0; i < 60; ++i) {
    const kv::Command put = kv::json_put(std::to_string(i), i % 25);
    store.apply(i % 3 == 0 ? put : kv::compressed_for(store, put));
  }
  ASSERT_EQ(store.compression().items(), 40U);
  std::vector<const kv::Item*> items;
  for (auto at = store.tree().begin(); at.valid(); at.next()) items.push_back(at.item().get());

  std::vector<ItemOrder> orders{{false}, {true}};
  for (std::size_t limit = 1; limit <= items.size() + 1; ++limit)
    orders.insert(orders.end(), {{false, limit}, {true, limit}});
  for (const ItemOrder& order : orders) {
    std::vector<const kv::Item*> expected = items;
    std::ranges::stable_sort(expected, [&order](const kv::Item* a, const kv::Item* b) {
      return order.descends ? a->copy_of_value() > b->copy_of_value()
                            : a->copy_of_value() < b->copy_of_value();
    });
    expected.resize(std::min(expected.size(), order.limit));
    for (const std::size_t run_bytes : {1U, 5'000U, 1'000'000U})
      EXPECT_EQ(first_by_value(items, order, run_bytes), expected)
          << "limit " << order.limit << ", runs of " << run_bytes << " bytes";
  }
  EXPECT_TRUE(first_by_value({}, {}).empty());
}

}  // namespace
}  // namespace anchor::etcd::etcd_sorting_test
