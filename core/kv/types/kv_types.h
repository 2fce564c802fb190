#pragma once

#include <cstdint>

#include "core/base/strong.h"

namespace anchor::kv {

struct RevisionTag;
struct LeaseIdTag;
struct SessionIdTag;

// The number of writes that changed something, starting at 1 for the empty store.
using Revision = Strong<RevisionTag>;
// Zero means no lease. The store assigns ids in ascending order, unless a client chooses one.
using LeaseId = Strong<LeaseIdTag>;
// Starts at one and is never reused.
using SessionId = Strong<SessionIdTag>;

// Convert between a lease's id and the id that etcd's clients see. Each function is the inverse of
// the other, for all numbers. Ids that the store assigns get a 1 inserted at bit 31, since CoreDNS
// limits its TTLs by the low 32 bits. Other ids of clients map to 2^63 and above.
constexpr std::int64_t etcd_id_of(LeaseId id) {
  constexpr std::uint64_t kBit = std::uint64_t{1} << 31;
  const std::uint64_t rest = id.value() << 1 >> 1;
  const bool high = id.value() != rest;
  // Zero stays zero, so it trades places with 2^63.
  const bool sets_bit = rest == 0 ? high : !high;
  return static_cast<std::int64_t>(rest / kBit << 32 | (sets_bit ? kBit : 0) | rest % kBit);
}
constexpr LeaseId lease_of_etcd_id(std::int64_t etcd_id) {
  constexpr std::uint64_t kBit = std::uint64_t{1} << 31;
  const auto bits = static_cast<std::uint64_t>(etcd_id);
  const std::uint64_t rest = (bits >> 32) * kBit | bits % kBit;
  const bool has_bit = (bits & kBit) != 0;
  const bool high = rest == 0 ? has_bit : !has_bit;
  return LeaseId((high ? std::uint64_t{1} << 63 : 0) | rest);
}

}  // namespace anchor::kv
