#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/caller.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/kv/types/kv_types.h"

namespace anchor::kv {

// Asks the leader for the status of a lease. Only the leader knows the remaining time, by its own
// clock; the log does not contain it.
struct LeaseQuery {
  LeaseId id;
  // Whether to renew the lease: its full TTL starts again.
  bool keep_alive = false;

  friend bool operator==(const LeaseQuery&, const LeaseQuery&) = default;
};

struct LeaseStatus {
  Duration ttl{};
  // Time until the lease may expire.
  Duration remaining{};
  // The keys attached to the lease, in order; only the first ones if there are many.
  std::vector<std::string> keys{};
  bool more_keys = false;
  // Both are absent from the answer to a renewal. The name is empty unless the user exists.
  UserId owner{};
  std::string owner_name{};

  friend bool operator==(const LeaseStatus&, const LeaseStatus&) = default;
};

// Nullopt if the lease does not exist or has ended.
using LeaseAnswer = std::optional<LeaseStatus>;

// Encoded with Cap'n Proto (proto/command.capnp). Decoding accepts untrusted input; errors say what
// is wrong.
Bytes encode_lease_query(const LeaseQuery& query);
Result<LeaseQuery> decode_lease_query(const Bytes& bytes);
Bytes encode_lease_answer(const LeaseAnswer& answer);
Result<LeaseAnswer> decode_lease_answer(const Bytes& bytes);

}  // namespace anchor::kv
