#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/time.h"
#include "core/kv/commands/transaction.h"
#include "core/kv/types/limits.h"

namespace anchor::server {

// The options of one server that concern etcd's API.
struct EtcdLimits {
  // Maximum size of a request that writes.
  std::size_t request_bytes = kv::kLargeValueBytes;
  // Maximum length of a list in a transaction.
  std::size_t transaction_operations = kv::kTransactionOperations;
  // After this time without events, a watch that has asked for it is told the store's revision.
  Duration progress_interval = 5s;
  // While this server leads, it compacts the history that is older than this time, or than this
  // number of revisions. Zero: it does not.
  Duration compaction_age{};
  std::uint64_t compaction_revisions = 0;
};

}  // namespace anchor::server
