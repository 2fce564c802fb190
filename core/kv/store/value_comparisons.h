#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "core/kv/commands/transaction.h"
#include "core/kv/types/item.h"
#include "core/kv/types/work.h"

namespace anchor::kv {

template <typename T>
bool compares(const T& a, CompareOperator how, const T& b) {
  switch (how) {
    case CompareOperator::kEqual:
      return a == b;
    case CompareOperator::kNotEqual:
      return a != b;
    case CompareOperator::kLess:
      return a < b;
    case CompareOperator::kGreater:
      return a > b;
  }
  return false;
}

// Returns the work of expanding the item's value for this comparison alone. The item may be null.
std::uint64_t expansion_for(const ItemRef* item, const Compare& compare);

// Evaluates the comparisons of values in a transaction and its nested ones, and expands each
// compressed value at most once. They all see the same state. So a value that is expanded for one
// is tried on all, and only their failures are remembered.
class ValueComparisons {
 public:
  // The transaction must outlive this object.
  explicit ValueComparisons(const Transaction& transaction) : transaction_(transaction) {}

  // Returns false if the comparison fails for this item, or is known to fail for another. Requires:
  // comparisons are evaluated one after another, each for its keys in ascending order.
  bool may_hold(const ItemRef& item, const Compare& compare, Work& work);

 private:
  // A comparison of a range has had all values expanded that it needs, up to this item.
  struct Scan {
    const Compare* compare;
    ItemRef last;
  };

  void collect(const Transaction& transaction);
  bool has_failed(const Compare& compare) const;
  bool was_expanded(const Item& item) const;
  void try_on_all(const Item& item);

  const Transaction& transaction_;
  // Both are empty until a value is expanded.
  std::vector<const Compare*> of_ranges_;
  std::multimap<std::string_view, const Compare*> of_keys_;
  std::vector<const Compare*> failed_;
  std::vector<Scan> scans_;
  std::set<std::string_view> expanded_keys_;  // for comparisons of single keys
};

}  // namespace anchor::kv
