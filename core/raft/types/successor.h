#pragma once

#include <cstdint>

#include "core/raft/types/raft_types.h"

namespace anchor {

// A cluster that is restored or recovered from the data of another one is its successor. The
// successor's id records this, so every member knows it (docs/internals/decisions/0026).

// Returns an id for a cluster that is restored from a backup of `old`. It is not zero or `old`.
raft::ClusterId successor_id(raft::ClusterId old, std::uint64_t random);
// Does the same for a cluster that is recovered from the directory of a member of `old`.
raft::ClusterId recovered_id(raft::ClusterId old, std::uint64_t random);

// Returns whether `id` is that of a successor of `old`. For two unrelated clusters it returns true
// with a probability of 1 in 2^32.
bool is_successor(raft::ClusterId id, raft::ClusterId old);
// These tell the kinds of successors apart. Nearly none that version 0.5.0 has made is of either.
bool is_recovered(raft::ClusterId id, raft::ClusterId old);
bool is_restored(raft::ClusterId id, raft::ClusterId old);

}  // namespace anchor
