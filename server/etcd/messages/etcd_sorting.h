#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <vector>

#include "core/kv/types/item.h"

// Sorting the items of a range by something else than their keys.
namespace anchor::etcd {

struct ItemOrder {
  bool descends = false;
  std::size_t limit = SIZE_MAX;  // at least 1

  // Returns whether `a` comes first, given how it compares with `b`. Ties are in the order of keys.
  bool precedes(std::strong_ordering order, const kv::Item& a, const kv::Item& b) const {
    return std::is_eq(order) ? a.key() < b.key() : std::is_lt(order) != descends;
  }
};

// Sorts the first `limit` elements, and drops the others.
template <typename Before>
void keep_first(std::vector<const kv::Item*>& elements, std::size_t limit, const Before& before) {
  if (elements.size() > limit) {
    const auto end = elements.begin() + static_cast<std::ptrdiff_t>(limit);
    std::nth_element(elements.begin(), end, elements.end(), before);
    elements.erase(end, elements.end());
  }
  std::sort(elements.begin(), elements.end(), before);
}

// Returns the first items by their plain values. Expands each value at most twice: it sorts runs
// whose expanded values take about `run_bytes`, and then merges them.
std::vector<const kv::Item*> first_by_value(const std::vector<const kv::Item*>& items,
                                            const ItemOrder& order,
                                            std::size_t run_bytes = 64 << 20);

}  // namespace anchor::etcd
