#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/kv/tables/numbered_table.h"
#include "core/kv/types/item.h"
#include "core/kv/types/kv_types.h"

namespace anchor::kv {

// Keys attached to a lease are deleted when it ends. The replicated state has no clock and holds
// only the TTL; the leader measures when a lease expires (core/replica/leases/client_leases.h).
struct Lease {
  LeaseId id;
  Duration ttl{};
  // The lease was granted for one key. It ends when that key leaves it, and accepts no other keys.
  bool of_key = false;
  UserId owner{};
  // Tells apart leases that have had the same id: the number that the store assigned at the grant.
  // It differs from `id` only if a client has chosen the id.
  LeaseId serial{};
};

// The leases that have been granted and have not ended, with the keys attached to each.
class Leases {
 public:
  const NumberedTable& table() const { return table_; }
  const Tree& key_index() const { return keys_; }
  std::size_t size() const { return table_.size(); }
  // Counts the leases and the index of their keys.
  std::uint64_t size_bytes() const { return table_.size_bytes() + key_bytes_; }
  // Exceeds the serial of every lease so far. It is the next lease's id, unless a lease has it.
  LeaseId next_id() const { return LeaseId(table_.next()); }

  LeaseId grant(Duration ttl, bool of_key, UserId owner = {});
  // Grants a lease with an id that a client has chosen. Requires: the id is not zero, nor in use.
  void grant_with_id(LeaseId id, Duration ttl, UserId owner);
  // Returns nullopt if the lease does not exist.
  std::optional<Lease> find(LeaseId id) const;
  // key_count() returns the number of attached keys; keys() returns up to `most` of them in order,
  // starting with `from`.
  std::size_t key_count(LeaseId id) const;
  std::vector<std::string> keys(LeaseId id, std::string_view from = {},
                                std::size_t most = SIZE_MAX) const;
  // Returns the number of keys that are attached to the leases of this owner.
  std::uint64_t key_count_of(UserId owner) const;
  // Returns false if the lease did not exist. Requires: no key is attached to it.
  bool erase(LeaseId id);

  // Bytes that the quota counts for attaching a key to a lease, and for a lease itself.
  static std::uint64_t key_bytes(std::size_t key_size) {
    return item_bytes(kNumberBytes + key_size, 0);
  }
  static std::uint64_t lease_bytes() { return item_bytes(kNumberBytes, kNumberBytes + 1); }

  // Call when the item of a key changes; either may be null. If the key leaves a lease that was
  // granted for it alone, that lease ends.
  void replace_key(const ItemRef& before, const ItemRef& after);

  static std::optional<Lease> lease_of(const Item& item);
  // Adds a lease from a snapshot, whose keys replace_key() adds before or after. Returns false if
  // the item is not a valid lease.
  bool restore(ItemRef item);
  void restore_next_id(LeaseId next) { table_.restore_next(next.value()); }
  // Returns whether all leases with keys exist, and each lease of one key has exactly one.
  bool sound() const;

 private:
  void count_keys(UserId owner, std::int64_t change);

  NumberedTable table_;
  // The store's items that have a lease, in the order of their leases and then of their keys. The
  // index follows from the store's keys, so it is in no snapshot and no digest.
  Tree keys_{Item::kLeaseBytes};
  std::uint64_t key_bytes_ = 0;
  std::map<UserId, std::int64_t> keys_by_owner_;  // none is zero
};

}  // namespace anchor::kv
