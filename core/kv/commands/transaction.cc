#include "core/kv/commands/transaction.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "core/kv/types/limits.h"

namespace anchor::kv {
namespace {

std::string fault_in_key(std::string_view key) {
  return valid_key(key) ? "" : "a key must have 1 to 4096 bytes";
}

std::string fault_in_range(const KeyRange& range) {
  const bool long_end = range.end && range.end->size() > kKeyBytes + 1;
  return range.start.size() > kKeyBytes || long_end ? "a key must have 1 to 4096 bytes" : "";
}

std::string fault_in(const Compare& compare) {
  std::string fault = compare.range ? fault_in_range(*compare.range) : fault_in_key(compare.key);
  if (!fault.empty()) return fault;
  const auto* number = std::get_if<std::uint64_t>(&compare.with);
  if ((compare.target == CompareTarget::kValue) != (number == nullptr)) {
    return "a value must be compared with a value, and anything else with a number";
  }
  if (compare.target != CompareTarget::kExists) return "";
  const bool ordered =
      compare.compare == CompareOperator::kLess || compare.compare == CompareOperator::kGreater;
  if (ordered || *number > 1) return "the existence of a key can only be compared with = or !=";
  return "";
}

// Returns the keys that an operation writes; nullopt if it only reads.
std::optional<KeyRange> written(const Operation& operation) {
  if (const auto* put = std::get_if<PutOperation>(&operation)) return KeyRange::of_key(put->key);
  if (const auto* erase = std::get_if<DeleteOperation>(&operation)) return erase->range;
  return std::nullopt;
}

std::string numbered(std::string_view list, std::size_t number) {
  return std::string(list) + "[" + std::to_string(number) + "]";
}

// Checks each element of a transaction by itself, and the limits on their number.
class ElementCheck {
 public:
  explicit ElementCheck(std::uint64_t level) {
    if (level_has(level, Capability::kExtendedCommands)) {
      list_limit_ = kExtendedOperations;
      value_limit_ = kLargeValueBytes;
    }
    if (level_has(level, Capability::kLongTransactions)) allow_long_lists();
  }

  // Lets one list have all elements.
  void allow_long_lists() { list_limit_ = kExtendedElements; }

  // Returns the position and the fault of the first invalid element; empty if all are valid.
  template <typename Element>
  std::string of_list(const std::vector<Element>& list, std::string_view name) {
    if (list.size() > list_limit_) {
      return std::string(name) + " has more than " + std::to_string(list_limit_) + " elements";
    }
    elements_ += list.size();
    if (elements_ > kExtendedElements) return "a transaction has at most 4096 elements in all";
    for (std::size_t i = 0; i < list.size(); ++i) {
      const std::string fault = (*this)(list[i]);
      if (!fault.empty()) return numbered(name, i) + ": " + fault;
    }
    return "";
  }

  std::string operator()(const Compare& compare) {
    return compare.range && ++scans_ > kTransactionScans ? kTooManyScans : fault_in(compare);
  }
  std::string operator()(const Operation& operation) { return std::visit(*this, operation); }
  std::string operator()(const PutOperation& put) {
    if (put.value_size() <= value_limit_) return fault_in_key(put.key);
    return "a value has at most " + std::to_string(value_limit_) + " bytes";
  }
  std::string operator()(const DeleteOperation& erase) { return fault_in_range(erase.range); }
  std::string operator()(const GetOperation& get) { return fault_in_range(get.range); }
  std::string operator()(const ViewOperation& view) {
    if (view.revision == Revision()) return fault_in_range(view.range);
    if (++past_views_ > kTransactionPastViews)
      return "a transaction has at most 256 reads of the past";
    const bool scans = view.range != KeyRange::of_key(view.range.start);
    return scans && ++scans_ > kTransactionScans ? kTooManyScans : fault_in_range(view.range);
  }
  std::string operator()(const Transaction& nested) {
    if (++depth_ > kTransactionDepth) return "transactions are nested at most 16 deep";
    std::string fault = of_list(nested.compare, "compare");
    if (fault.empty()) fault = of_list(nested.success, "success");
    if (fault.empty()) fault = of_list(nested.failure, "failure");
    --depth_;
    return fault;
  }

 private:
  static constexpr const char* kTooManyScans =
      "a transaction has at most 16 comparisons of ranges and reads of past ranges";

  std::size_t list_limit_ = kTransactionOperations;
  std::size_t value_limit_ = kValueBytes;
  std::size_t elements_ = 0;
  std::size_t scans_ = 0;
  std::size_t past_views_ = 0;
  std::size_t depth_ = 0;
};

// Returns a fault if a key is written twice, since the results of those operations would depend on
// each other.
std::string fault_in_writes(const std::vector<Operation>& operations, std::string_view name) {
  struct Write {
    KeyRange range;
    std::size_t number;
  };
  std::vector<Write> writes;
  for (std::size_t i = 0; i < operations.size(); ++i) {
    auto range = written(operations[i]);
    if (range && !range->empty()) writes.push_back({*std::move(range), i});
  }
  std::ranges::sort(writes, {}, [](const Write& write) {
    return std::pair(std::string_view(write.range.start), write.number);
  });
  const auto overlap = std::ranges::adjacent_find(
      writes, [](const Write& a, const Write& b) { return a.range.overlaps(b.range); });
  if (overlap == writes.end()) return "";
  const auto [first, second] = std::minmax(overlap->number, std::next(overlap)->number);
  return numbered(name, second) + ": a key is written twice, since " + numbered(name, first) +
         " writes it";
}

std::string fault_in_lists(const Transaction& transaction, ElementCheck check, bool extended) {
  std::string fault = check.of_list(transaction.compare, "compare");
  for (const auto& [operations, name] :
       {std::pair(&transaction.success, "success"), std::pair(&transaction.failure, "failure")}) {
    if (fault.empty()) fault = check.of_list(*operations, name);
    if (fault.empty() && !extended) fault = fault_in_writes(*operations, name);
  }
  return fault;
}

// The keys that some operations may write. It points into those operations.
struct PossibleWrites {
  std::set<std::string_view> puts{};
  // By their starts. None lies within another, so their ends ascend too.
  std::map<std::string_view, const KeyRange*> deletes{};

  bool puts_into(const KeyRange* range) const {
    const auto first = puts.lower_bound(range->start);
    return first != puts.end() && range->contains(*first);
  }
  // Returns the range that reaches furthest of those that start at or before the key, or null.
  const KeyRange* delete_before(std::string_view key) const {
    const auto after = deletes.upper_bound(key);
    return after == deletes.begin() ? nullptr : std::prev(after)->second;
  }
  bool conflicts_with(const PossibleWrites& other) const {
    const auto writes = [&](std::string_view key) {
      const KeyRange* range = delete_before(key);
      return puts.contains(key) || (range != nullptr && range->contains(key));
    };
    return std::ranges::any_of(other.puts, writes) ||
           std::ranges::any_of(other.deletes, [&](auto each) { return puts_into(each.second); });
  }
  void add_delete(const KeyRange* range) {
    const auto ends_within = [](const KeyRange* inner, const KeyRange* outer) {
      return !outer->end || (inner->end && *inner->end <= *outer->end);
    };
    const KeyRange* before = delete_before(range->start);
    if (range->empty() || (before != nullptr && ends_within(range, before))) return;
    auto next = deletes.lower_bound(range->start);
    while (next != deletes.end() && ends_within(next->second, range)) next = deletes.erase(next);
    deletes.emplace_hint(next, range->start, range);
  }
  void add(PossibleWrites&& other) {
    puts.merge(other.puts);
    for (const auto& each : other.deletes) add_delete(each.second);
  }
};

// Returns nullopt if two operations conflict. The two lists of a transaction never do.
std::optional<PossibleWrites> possible_writes(const Transaction& transaction) {
  PossibleWrites of_both;
  for (const auto* list : {&transaction.success, &transaction.failure}) {
    PossibleWrites of_list;
    for (const Operation& operation : *list) {
      std::optional<PossibleWrites> next(std::in_place);
      if (const auto* put = std::get_if<PutOperation>(&operation)) {
        next->puts.insert(put->key);
      } else if (const auto* erase = std::get_if<DeleteOperation>(&operation)) {
        next->add_delete(&erase->range);
      } else if (const auto* nested = std::get_if<Transaction>(&operation)) {
        next = possible_writes(*nested);
      }
      if (!next || of_list.conflicts_with(*next)) return std::nullopt;
      of_list.add(*std::move(next));
    }
    of_both.add(std::move(of_list));
  }
  return of_both;
}

// Returns whether the predicate holds for an operation in any list, however deeply nested.
template <typename Predicate>
bool any_operation(const Transaction& transaction, const Predicate& holds) {
  const auto here_or_within = [&](const Operation& operation) {
    const auto* nested = std::get_if<Transaction>(&operation);
    return holds(operation) || (nested != nullptr && any_operation(*nested, holds));
  };
  return std::ranges::any_of(transaction.success, here_or_within) ||
         std::ranges::any_of(transaction.failure, here_or_within);
}

template <typename... Kinds>
bool has_operation(const Transaction& transaction) {
  return any_operation(transaction, [](const Operation& operation) {
    return (std::holds_alternative<Kinds>(operation) || ...);
  });
}

}  // namespace

bool operator==(const Transaction& a, const Transaction& b) {
  return a.compare == b.compare && a.success == b.success && a.failure == b.failure;
}

bool is_extended(const Transaction& transaction) {
  const auto extends = [](const Compare& compare) {
    return compare.range || compare.target == CompareTarget::kEtcdLease;
  };
  const auto keeps = [](const Operation& operation) {
    const auto* put = std::get_if<PutOperation>(&operation);
    return put != nullptr && (put->keeps_value || put->keeps_lease);
  };
  return !fits_session(transaction) || std::ranges::any_of(transaction.compare, extends) ||
         any_operation(transaction, keeps);
}

bool fits_session(const Transaction& transaction) {
  return !has_operation<ViewOperation, Transaction>(transaction);
}

bool only_reads(const Transaction& transaction) {
  return !has_operation<PutOperation, DeleteOperation>(transaction);
}

bool may_grow(const Transaction& transaction) {
  return has_operation<PutOperation>(transaction);
}

bool returns_items(const Transaction& transaction) {
  return any_operation(transaction, [](const Operation& operation) {
    if (const auto* put = std::get_if<PutOperation>(&operation)) return put->want_previous;
    if (const auto* erase = std::get_if<DeleteOperation>(&operation)) return erase->want_previous;
    return !std::holds_alternative<Transaction>(operation);
  });
}

bool may_write_twice(const Transaction& transaction) {
  // Most transactions have one operation in each list.
  const bool is_short = transaction.success.size() <= 1 && transaction.failure.size() <= 1;
  if (is_short && !has_operation<Transaction>(transaction)) return false;
  return !possible_writes(transaction);
}

std::string fault_in(const Transaction& transaction, std::uint64_t feature_level) {
  const bool extended = level_has(feature_level, Capability::kExtendedCommands);
  if (!extended && is_extended(transaction)) return "this transaction needs feature level 4";
  std::string fault = fault_in_lists(transaction, ElementCheck(feature_level), extended);
  if (fault.empty() && extended && may_write_twice(transaction)) return "a key is written twice";
  return fault;
}

std::string fault_in_flat(const Transaction& transaction) {
  ElementCheck check(1);
  check.allow_long_lists();
  return fault_in_lists(transaction, check, /*extended=*/false);
}

}  // namespace anchor::kv
