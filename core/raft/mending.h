#pragma once

#include <cstdint>

#include "core/raft/state.h"

namespace anchor::raft {

// A running server mends its files without other servers: its memory has the state, the hard state
// and the newest entries, and a new snapshot makes the older entries unnecessary.

// A part of this server's disk that cannot be read back.
struct DiskDamage {
  enum class Part : std::uint8_t {
    kRecord,      // the log's record at `index`
    kSnapshot,    // the snapshot at `index`
    kSmallFiles,  // PersistBatch::renews_small_files
    kDatabase,    // PersistBatch::rewrites_log
  };
  Part part{};
  Index index{};
};

// Begins to mend the damage. `applied` is the last entry that a snapshot would cover now.
void begin_mending(State& state, const DiskDamage& damage, Index applied);
// Adds the files that can be replaced now to the batch. Returns whether there are any. Call after
// compact(), and before Log::take_unwritten().
bool add_mending(State& state, Role& role, PersistBatch& batch);

}  // namespace anchor::raft
