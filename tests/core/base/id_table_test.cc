#include "core/base/id_table.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "core/base/random.h"

namespace anchor::id_table_test {
namespace {

// Values leave in random order, so the ring grows, overtakes old values and shrinks.
TEST(IdTable, BehavesLikeAMap) {
  Random random(1);
  IdTable<std::string> table;
  std::set<std::uint64_t> ids;
  std::uint64_t last = 0;
  for (const std::size_t size : {3, 5000, 20, 700, 1}) {
    for (int step = 0; step < 20'000; ++step) {
      if (ids.size() < size) {
        last += 1 + random.below(3);
        table.insert(last, std::to_string(last));
        ids.insert(last);
        continue;
      }
      const auto chosen = random.one_in(20)
                              ? ids.begin()
                              : ids.lower_bound(*ids.rbegin() - random.below(ids.size()));
      const std::uint64_t id = ids.extract(chosen).value();
      ASSERT_NE(table.find(id), nullptr);
      ASSERT_EQ(*table.find(id), std::to_string(id));
      table.erase(id);
      ASSERT_EQ(table.find(id), nullptr);
    }
    EXPECT_EQ(table.size(), ids.size());
    EXPECT_EQ(table.ids(), std::vector(ids.begin(), ids.end()));
  }
}

}  // namespace
}  // namespace anchor::id_table_test
