#include "core/replica/reads/range_index.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <iterator>
#include <map>
#include <string>
#include <vector>

#include "core/base/random.h"

namespace anchor::range_index_test {
namespace {

using Ids = std::vector<std::uint64_t>;

TEST(RangeIndex, FindsWhatTryingEachRangeFinds) {
  Random random(1);
  const auto any_key = [&] { return std::to_string(random.below(300)); };
  std::map<std::uint64_t, kv::KeyRange> ranges;
  RangeIndex index;
  for (std::uint64_t id = 1; id <= 3000; ++id) {
    kv::KeyRange range{any_key(), any_key()};
    if (range.empty()) range.end = range.start + "5";
    if (random.one_in(50)) range.end.reset();
    index.insert(ranges[id] = range, id);
    // The index grows for a while, and then shrinks until it is empty.
    while (!ranges.empty() && random.below(3) < (id < 1500 ? 1U : 2U)) {
      const auto gone = std::next(ranges.begin(), static_cast<int>(random.below(ranges.size())));
      index.erase(gone->second, gone->first);
      ranges.erase(gone);
    }
    const std::string first = any_key();
    const std::string last = random.one_in(2) ? first : std::max(first, any_key());
    Ids wanted;
    for (const auto& [number, each] : ranges) {
      if (each.overlaps({first, last + '\0'})) wanted.push_back(number);
    }
    Ids found;
    ASSERT_TRUE(index.find(first, last, wanted.size(), found)) << id;
    std::ranges::sort(found);
    ASSERT_EQ(found, wanted) << id;
    found.clear();
    ASSERT_TRUE(wanted.empty() || !index.find(first, last, wanted.size() - 1, found)) << id;
    ASSERT_LE(index.height(), 1.45 * std::log2(static_cast<double>(ranges.size() + 2))) << id;
  }
}

TEST(RangeIndex, StaysLowIfRangesComeAndGoInOrder) {
  const kv::KeyRange same{"a", "b"};
  RangeIndex index;
  for (std::uint64_t id = 1; id < 1024; ++id) index.insert(same, id);
  EXPECT_EQ(index.height(), 10);
  for (std::uint64_t id = 1; id < 1021; ++id) index.erase(same, id);
  EXPECT_EQ(index.height(), 2);
}

}  // namespace
}  // namespace anchor::range_index_test
