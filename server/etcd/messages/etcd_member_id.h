#pragma once

#include <cstdint>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/raft/types/configuration.h"

namespace anchor::etcd {

// Returns the number that stands for a member in etcd's API. It is never zero.
inline std::uint64_t member_id_of(const raft::Member& member) {
  return member.number != 0 ? member.number : hash_bytes(as_bytes(member.id.name())) | 1;
}

}  // namespace anchor::etcd
