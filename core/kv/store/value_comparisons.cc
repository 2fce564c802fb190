#include "core/kv/store/value_comparisons.h"

#include <algorithm>

namespace anchor::kv {
namespace {

// Returns whether a comparison of values must read the item's, since the sizes do not decide.
bool reads_value(const Item& item, const Compare& compare) {
  return compare.orders_values() || item.value_size() == std::get<Bytes>(compare.with).size();
}

bool holds_for_text(std::string_view value, const Compare& compare) {
  return compares(value, compare.compare, std::get<Bytes>(compare.with).text());
}

}  // namespace

std::uint64_t expansion_for(const ItemRef* item, const Compare& compare) {
  const bool expands = std::holds_alternative<Bytes>(compare.with) && item != nullptr &&
                       (*item)->is_compressed() && reads_value(**item, compare);
  return expands ? (*item)->value_size() / Work::kExpandedBytes : 0;
}

bool ValueComparisons::may_hold(const ItemRef& item, const Compare& compare, Work& work) {
  if (!reads_value(*item, compare)) return compare.compare == CompareOperator::kNotEqual;
  if (!item->is_compressed()) return holds_for_text(as_text(item->stored_value()), compare);
  if (!was_expanded(*item)) {
    work.spend(expansion_for(&item, compare));
    try_on_all(*item);
  }
  if (!compare.range) {
    expanded_keys_.insert(compare.key);
  } else if (scans_.empty() || scans_.back().compare != &compare) {
    scans_.push_back({&compare, item});
  } else {
    scans_.back().last = item;
  }
  return !has_failed(compare);
}

bool ValueComparisons::has_failed(const Compare& compare) const {
  return std::ranges::contains(failed_, &compare);
}

bool ValueComparisons::was_expanded(const Item& item) const {
  return expanded_keys_.contains(item.key()) || std::ranges::any_of(scans_, [&](const Scan& scan) {
           return item.key() <= scan.last->key() && scan.compare->range->contains(item.key()) &&
                  reads_value(item, *scan.compare);
         });
}

void ValueComparisons::try_on_all(const Item& item) {
  if (of_ranges_.empty() && of_keys_.empty()) collect(transaction_);
  const PlainValue value(item);
  for (const Compare* compare : of_ranges_) {
    if (compare->range->contains(item.key()) && !holds_for_text(value.text(), *compare) &&
        !has_failed(*compare))
      failed_.push_back(compare);
  }
  for (auto [at, end] = of_keys_.equal_range(item.key()); at != end; ++at) {
    if (!holds_for_text(value.text(), *at->second)) failed_.push_back(at->second);
  }
}

void ValueComparisons::collect(const Transaction& transaction) {
  for (const Compare& compare : transaction.compare) {
    if (!std::holds_alternative<Bytes>(compare.with)) continue;
    if (compare.range) {
      of_ranges_.push_back(&compare);
    } else {
      of_keys_.emplace(compare.key, &compare);
    }
  }
  for (const auto* list : {&transaction.success, &transaction.failure}) {
    for (const Operation& operation : *list) {
      if (const auto* nested = std::get_if<Transaction>(&operation)) collect(*nested);
    }
  }
}

}  // namespace anchor::kv
