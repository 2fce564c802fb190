#pragma once

// etcd's locks and elections keep a queue of keys "NAME/LEASE", whose oldest holds the lock or
// leads. etcd's client libraries use the same keys, so the two exclude each other.

#include <cstddef>
#include <string>

#include "core/kv/commands/transaction.h"

namespace anchor::etcd {

// Maximum keys of a queue that a server searches.
inline constexpr std::size_t kQueueKeys = 65'536;

// Returns the keys of the queue with this name.
kv::KeyRange queue_of(const std::string& name);
// Returns the oldest key of a queue; null if it is empty.
kv::ItemRef first_in(const kv::RangeView& queue);
// Returns the key that precedes `own`; null if there is none.
kv::ItemRef predecessor_in(const kv::RangeView& queue, const kv::Item& own);

// Identifies a leader, or the holder of a lock.
struct LeaderKey {
  std::string key{};
  kv::Revision created{};
  kv::LeaseId lease{};
};

// Return the transactions of Proclaim and Resign. They succeed only while the leader's key exists.
// Without a lease in `leader`, the key keeps its lease.
kv::Transaction proclamation(const LeaderKey& leader, Bytes value);
kv::Transaction resignation(const LeaderKey& leader);

}  // namespace anchor::etcd
