#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "core/storage/salvage.h"

namespace anchor::storage {

// Where a replay ends. By default it applies the whole log.
struct ReplayStop {
  // Neither this entry nor a later one is applied.
  std::optional<raft::Index> before{};
  // No entry is applied once the state has reached this revision.
  std::optional<kv::Revision> revision{};
};

// The log of a stopped member, whose entries are applied only on request: one of them may crash
// the process.
class UnappliedLog {
 public:
  // Finds the same log and the same damage as salvage(), but applies no entry.
  static Result<UnappliedLog> open(StoredMember stored, SnapshotFiles& snapshots);

  // The state is that after applied_index(). The outline has all entries, but not their sizes.
  const Salvaged& data() const { return data_; }
  raft::Index applied_index() const { return applied_index_; }

  // Passes the log's entries from `first` on to `take`, until it returns false.
  Result<void> read(raft::Index first, const std::function<bool(const raft::Entry&)>& take) const;
  // Also applies entries that are not known to be committed. Returns an error if the snapshot
  // contains the entry `stop.before`. Call once.
  Result<void> apply_until(const ReplayStop& stop);

 private:
  UnappliedLog(Salvaged data, ReadRecords records)
      : data_(std::move(data)),
        records_(std::move(records)),
        applied_index_(data_.snapshot_index) {}

  Salvaged data_;
  ReadRecords records_;
  raft::Index applied_index_;
};

}  // namespace anchor::storage
