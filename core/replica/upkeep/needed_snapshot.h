#pragma once

#include <optional>

#include "core/replica/replica.h"

namespace anchor {

// What a server does about a snapshot that vanishes from its disk.

// Returns the snapshot that the log continues. While it is missing, no write counts as durable.
// Returns nullopt for a replica that does not serve: it cannot save another, and needs its writes
// to get a state from the other members.
inline std::optional<raft::LogPosition> needed_snapshot(const Replica& replica) {
  const raft::KeptSnapshots& snapshots = replica.raft().state().snapshots;
  if (snapshots.empty() || !replica.serves()) return std::nullopt;
  return snapshots.newest().position;
}

// Returns the input that makes the replica replace a missing snapshot; nullopt if it needs none
// now. Call again while the file is missing, because its replacement may vanish too.
inline std::optional<raft::DiskDamage> replace_snapshot(const Replica& replica,
                                                        raft::LogPosition missing) {
  if (replica.saves_snapshot() || needed_snapshot(replica) != missing) return std::nullopt;
  return raft::DiskDamage{raft::DiskDamage::Part::kSnapshot, missing.index};
}

}  // namespace anchor
