#include "core/replica/reads/unseen_changes.h"

#include <algorithm>
#include <string_view>
#include <variant>
#include <vector>

#include "core/kv/types/limits.h"

namespace anchor {
namespace {

// Computes an upper bound on the bytes that a command adds to the history.
class HistoryGrowth {
 public:
  // Looks up at most this many stored keys, and takes all others to be as large as is allowed.
  HistoryGrowth(const kv::Store& store, std::uint64_t lookups) : store_(store), lookups_(lookups) {}

  std::uint64_t operator()(const kv::Put& put) {
    return of_key(put.key) + put.key.size() + put.value_size();
  }
  std::uint64_t operator()(const kv::PutOperation& put) {
    return (put.keeps_value ? 2 : 1) * of_key(put.key) + put.key.size() + put.value_size();
  }
  std::uint64_t operator()(const kv::Delete& erase) { return of_key(erase.key); }
  std::uint64_t operator()(const kv::DeleteRange& erase) { return of_range(erase.range); }
  std::uint64_t operator()(const kv::DeleteOperation& erase) { return of_range(erase.range); }
  std::uint64_t operator()(const kv::RevokeLease& revoke) { return of_lease(revoke.id); }
  std::uint64_t operator()(const kv::RevokeLeasesOf& revoke) {
    return store_.leases().key_count_of(revoke.owner) * kLargestBytes;
  }
  std::uint64_t operator()(const kv::ExpireLeases& expire) {
    std::uint64_t sum = 0;
    for (const kv::LeaseId id : expire.leases) sum += of_lease(id);
    return sum;
  }
  // A valid transaction changes no key twice.
  std::uint64_t operator()(const kv::Transaction& transaction) {
    const std::uint64_t success = of_list(transaction.success);
    return std::max(success, of_list(transaction.failure));
  }
  std::uint64_t operator()(const auto& /*changes_no_key*/) { return 0; }

 private:
  static constexpr std::uint64_t kLargestBytes =
      kv::kChangeBytes + kv::kKeyBytes + kv::kLargeValueBytes;

  static std::uint64_t of_item(const kv::ItemRef& item) {
    return kv::kChangeBytes + (item ? item->key().size() + item->value_size() : 0);
  }
  bool take_lookups(std::uint64_t count) {
    if (count > lookups_) return false;
    lookups_ -= count;
    return true;
  }
  std::uint64_t of_key(std::string_view key) {
    return take_lookups(1) ? of_item(store_.find(key)) : kLargestBytes;
  }
  std::uint64_t of_range(const kv::KeyRange& range) {
    if (range.is_one_key()) return of_key(range.start);
    const std::uint64_t count = store_.count(range);
    if (!take_lookups(count)) return count * kLargestBytes;
    const kv::RangeView view = store_.view(range);
    std::uint64_t sum = 0;
    for (kv::RangeView::Reader reader(view); reader.peek();) sum += of_item(reader.next());
    return sum;
  }
  std::uint64_t of_lease(kv::LeaseId id) {
    const std::uint64_t count = store_.leases().key_count(id);
    if (!take_lookups(count)) return count * kLargestBytes;
    std::uint64_t sum = 0;
    for (const std::string& key : store_.leases().keys(id)) sum += of_item(store_.find(key));
    return sum;
  }
  std::uint64_t of_list(const std::vector<kv::Operation>& list) {
    std::uint64_t sum = 0;
    for (const kv::Operation& operation : list) sum += std::visit(*this, operation);
    return sum;
  }

  const kv::Store& store_;
  std::uint64_t lookups_;
};

}  // namespace

bool UnseenChanges::are_threatened_by(const kv::CommandBody& command,
                                      const kv::Store& store) const {
  if (store.revision() == revision_) return false;
  if (std::holds_alternative<kv::Compact>(command) ||
      std::holds_alternative<kv::ChangeSettings>(command) ||
      std::holds_alternative<kv::DropHistory>(command))
    return true;
  const kv::Settings& limits = store.settings();
  if (limits.history_revisions == 0 || limits.history_bytes == 0) return false;
  if (store.revision() - revision_ >= limits.history_revisions) return true;
  const std::uint64_t unseen_bytes = store.history().appended_bytes() - appended_bytes_;
  const auto may_overflow = [&](std::uint64_t lookups) {
    return unseen_bytes + std::visit(HistoryGrowth(store, lookups), command) > limits.history_bytes;
  };
  // Most commands need no lookup. One on more keys than this is worth a step of its own.
  constexpr std::uint64_t kLookupsMost = 1024;
  return may_overflow(0) && may_overflow(kLookupsMost);
}

}  // namespace anchor
