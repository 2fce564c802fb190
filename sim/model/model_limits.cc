#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/model/model.h"

// The limits of commands. They repeat the manual's numbers, so that a wrong one in the store shows.
namespace anchor::sim {
namespace {

bool is_valid_key(const std::string& key) {
  return !key.empty() && key.size() <= 4096;
}

bool is_valid_range(const kv::KeyRange& range) {
  return range.start.size() <= 4096 && (!range.end || range.end->size() <= 4097);
}

// What the operations of one list may write, each with its position in that list.
struct ListWrites {
  std::multimap<std::string_view, std::size_t> puts{};
  std::vector<std::pair<kv::KeyRange, std::size_t>> ranges{};  // of puts and deletes

  void add(const kv::Operation& operation, std::size_t position) {
    if (const auto* put = std::get_if<kv::PutOperation>(&operation)) {
      puts.emplace(put->key, position);
      ranges.emplace_back(kv::KeyRange::of_key(put->key), position);
    } else if (const auto* erase = std::get_if<kv::DeleteOperation>(&operation)) {
      ranges.emplace_back(erase->range, position);
    } else if (const auto* nested = std::get_if<kv::Transaction>(&operation)) {
      for (const kv::Operation& inner : nested->success) add(inner, position);
      for (const kv::Operation& inner : nested->failure) add(inner, position);
    }
  }

  bool conflict(bool deletes_may_overlap) const {
    for (const auto& [range, position] : ranges) {
      for (auto put = puts.lower_bound(range.start);
           put != puts.end() && range.contains(put->first); ++put) {
        if (put->second != position) return true;
      }
      if (deletes_may_overlap) continue;
      for (const auto& [other, other_position] : ranges) {
        if (other_position != position && range.contains(other.start) && !other.empty())
          return true;
      }
    }
    return false;
  }
};

// Each operator returns whether its part of a transaction is valid, and counts it.
struct TransactionLimits {
  std::uint64_t level = 0;
  std::size_t depth = 0;
  std::size_t elements = 0;
  std::size_t scans = 0;
  std::size_t past_views = 0;

  bool operator()(const kv::Compare& compare) {
    if (compare.range) ++scans;
    const auto* number = std::get_if<std::uint64_t>(&compare.with);
    if ((number == nullptr) != (compare.target == kv::CompareTarget::kValue)) return false;
    if (compare.target == kv::CompareTarget::kExists &&
        (*number > 1 || compare.compare > kv::CompareOperator::kNotEqual))
      return false;
    return compare.range ? is_valid_range(*compare.range) : is_valid_key(compare.key);
  }
  bool operator()(const kv::PutOperation& put) const {
    return is_valid_key(put.key) && put.value.size() <= (level < 4 ? 1024U : 1536U) << 10;
  }
  bool operator()(const kv::DeleteOperation& erase) const { return is_valid_range(erase.range); }
  bool operator()(const kv::GetOperation& get) const { return is_valid_range(get.range); }
  bool operator()(const kv::ViewOperation& view) {
    if (view.revision != kv::Revision()) {
      ++past_views;
      if (view.range.end != view.range.start + '\0') ++scans;
    }
    return is_valid_range(view.range);
  }
  bool operator()(const kv::Transaction& transaction) {
    bool valid = depth++ <= 16 && count(transaction.compare.size());
    for (const kv::Compare& compare : transaction.compare) valid &= (*this)(compare);
    for (const auto* list : {&transaction.success, &transaction.failure}) {
      ListWrites writes;
      for (std::size_t position = 0; position < list->size(); ++position) {
        valid &= std::visit(*this, (*list)[position]);
        writes.add((*list)[position], position);
      }
      valid &= count(list->size()) && !writes.conflict(level >= 4);
    }
    --depth;
    return valid && elements <= 4096 && scans <= 16 && past_views <= 256;
  }

  // Returns whether a list may have this length.
  bool count(std::size_t length) {
    elements += length;
    return level > 4 || length <= (level == 4 ? 256 : 128);
  }
};

}  // namespace

bool is_valid(const kv::Transaction& transaction, std::uint64_t level) {
  return TransactionLimits{level}(transaction);
}

bool is_valid(const kv::Put& put) {
  const bool has_own_lease = put.ttl != Duration();
  return is_valid_key(put.key) && put.value.size() <= 1 << 20 &&
         (!has_own_lease || (is_valid_ttl(put.ttl) && put.lease == kv::LeaseId()));
}

bool is_valid_ttl(Duration ttl) {
  return ttl >= 1s && ttl <= std::chrono::days(366);
}

}  // namespace anchor::sim
