#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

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
  // Time for which a token from Authenticate is valid. Zero: a day, and an open connection counts
  // as a use of its token.
  Duration token_lifetime{};
  // Whether that time begins again with each use, as for etcd's simple tokens but not for its JWTs.
  bool renews_tokens = true;
  // Cost of the bcrypt hashes of new passwords. Below 4 it counts as 4, and above 14 as 14.
  unsigned bcrypt_cost = 10;
  // Threads that prepare large lists, and as many for large events. Default: answer_workers().
  std::optional<std::size_t> workers{};
};

}  // namespace anchor::server
