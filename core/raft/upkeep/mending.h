#pragma once

#include <cstdint>

#include <utility>
#include "core/raft/types/log.h"
#include "core/raft/upkeep/kept_snapshots.h"

namespace anchor::raft {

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

// A running server mends its files without other servers: its memory has the state, the hard state
// and the newest entries, and a new snapshot makes the older entries unnecessary.
class Mending {
 public:
  // Begins to mend the damage. `applied` is the last entry that a snapshot would cover now.
  void begin(const DiskDamage& damage, Index applied, const Log& log, KeptSnapshots& snapshots);
  // Requires: the entry is applied.
  void give_up_entry(Index index, KeptSnapshots& snapshots);
  // The last entry that could not be read from the disk. The log is cut after it as soon as a
  // snapshot covers it.
  Index unreadable() const { return unreadable_; }

  // The log's file must be replaced. Until then, no further entry may leave the memory.
  bool rewrite_due() const { return rewrite_due_; }
  // Returns whether that is due and possible now. A new file loses no acknowledged entry if a
  // durable snapshot covers all entries that have left the memory.
  bool can_rewrite(const Log& log, const KeptSnapshots& snapshots) const {
    return rewrite_due_ && !snapshots.empty() && snapshots.last_index() >= log.released_index();
  }
  // Makes the batch replace that file. Requires: the log is cut up to the entries in memory.
  void rewrite(Log& log, const KeptSnapshots& snapshots, PersistBatch& batch);
  // Makes the batch renew the small files if they are damaged. Returns whether they are.
  bool take_unwritten(PersistBatch& batch) {
    batch.renews_small_files = std::exchange(renewal_due_, false);
    return batch.renews_small_files;
  }

 private:
  Index unreadable_;
  bool rewrite_due_ = false;
  bool renewal_due_ = false;
};

}  // namespace anchor::raft
