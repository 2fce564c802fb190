#pragma once

#include <cstdint>
#include <optional>

#include "core/raft/snapshot.h"
#include "core/replica/replica_io.h"
#include "core/replica/replica_state.h"

namespace anchor {

// Decides when a replica saves a snapshot of its own state: after a configured number of bytes of
// entries, on request, after compression has shrunk the state, and when a new snapshot would free
// space on a disk that is nearly full. One snapshot is saved at a time.
//
// With a long log, the snapshot of a larger state is due when replaying the entries would take a
// little longer than loading the snapshot (dissertation 5.1.3). So the cost of snapshots for each
// write does not depend on the size of the state. If writes are slow enough that saving takes
// little of the time, it is due at a quarter of that, which shortens starts and the log's file.
class SnapshotSchedule {
 public:
  explicit SnapshotSchedule(const ReplicaState& replica);

  // Call when an entry of this size was applied.
  void applied(std::uint64_t entry_bytes) {
    bytes_since_snapshot_ += entry_bytes;
    ++entries_since_snapshot_;
  }
  // Call when an operator requests a snapshot.
  void request() { requested_ = true; }
  // Call when the snapshot that take_due() has returned was not saved. It then returns a new one.
  void retry() { retries_ = saving_; }
  // Call when the snapshot that take_due() has returned is durable.
  void saved(Instant now);
  // Call when another server's snapshot has replaced the state.
  void installed(const kv::Store& store);

  // Sets how long the log may be, and how many snapshots are kept. Call before Raft::finish_step().
  void set_limits(ReplicaState& replica);
  // Returns whether a snapshot is being saved.
  bool saving() const { return saving_; }
  // Returns the snapshot to save now; nullopt if none is due.
  std::optional<SnapshotSave> take_due(ReplicaState& replica);

 private:
  SnapshotSave state_to_save(const ReplicaState& replica);
  bool log_is_long_enough(const ReplicaState& replica) const;
  bool is_cheap(const ReplicaState& replica) const;
  bool frees_space(const ReplicaState& replica) const;
  bool has_shrunk(const ReplicaState& replica) const;

  // The entries that were applied after the newest snapshot, which may be unfinished.
  std::uint64_t bytes_since_snapshot_;
  std::uint64_t entries_since_snapshot_;
  // Approximate size of the newest snapshot.
  std::uint64_t newest_bytes_;
  // The largest size of the state since the log was last cut. Deleting keys does not shorten the
  // log, so it must not lower the log's limit.
  std::uint64_t largest_bytes_;
  bool saving_ = false;
  bool retries_ = false;
  Instant save_begun_{};
  std::optional<Instant> resting_since_;  // the last save's end, or the first step
  std::optional<Duration> save_time_;     // nullopt before this process has saved a snapshot
  kv::Revision compaction_;               // the store's, when take_due() last looked
  // Whether an operator has requested a snapshot that is not started yet.
  bool requested_ = false;
};

// Drops the history of the keys when disks or memory are nearly full, and its oldest revision for a
// purge.
//
// Deleted values stay in the history, and therefore in memory and in every snapshot. The leader
// drops them with kv::DropHistory.
//
// Below that command's feature level, one entry lowers a limit of the history, and the next one
// restores it. A change of leader may lose the second entry. So every server notes the first one,
// and restores the limit if it leads.
class HistoryCompaction {
 public:
  // See TrimAsked.
  void request_trim() { trims_ = true; }
  // Call before a command is applied to the store.
  void applying(const kv::Command& command, const kv::Store& store);
  // Call when another server's snapshot has replaced the state.
  void installed() { lowered_.reset(); }
  // Proposes the entries that are due. Call in every step.
  void advance(ReplicaState& replica);

 private:
  struct Lowered {
    const kv::Setting* setting;
    std::uint64_t usual;
    std::uint64_t value;
  };

  void forget_if_changed(const kv::Store& store);

  bool trims_ = false;
  // The limit that a leader has lowered, until it changes again.
  std::optional<Lowered> lowered_;
};

}  // namespace anchor
