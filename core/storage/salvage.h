#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/kv/store/store.h"
#include "core/raft/types/log_outline.h"
#include "core/storage/recovery.h"

namespace anchor::storage {

// The readable contents of a stopped member's directory.
struct Salvaged {
  raft::ClusterId cluster_id;
  raft::ServerId id;
  raft::LogOutline log;
  // The last stored entry, which may be after a damaged one; zero if the log is intact.
  raft::Index last_record;
  // The last entry that the member knew to be committed.
  raft::Index commit_index;
  // The newest undamaged snapshot; zero if there is none.
  raft::Index snapshot_index;
  // The last entry that the state includes. It may be after the commit index.
  raft::Index applied_index;
  kv::Store state;
  // Descriptions of everything that is wrong with the directory.
  std::vector<std::string> damage;
  // Entries may be missing, so a server would refuse to start with this directory.
  bool incomplete = false;
  // The member's data had differed from the majority's, and was not repaired yet.
  bool diverged = false;
  // Says why entries are known to be missing, also if they have never arrived; else empty.
  std::string gap{};
};

// Reads as much of a member's data as forms a log without gaps. Unlike recover(), it accepts lost
// entries and votes, so the result is only fit for a new cluster. The state is never older than the
// snapshot, whatever `stop` says.
Result<Salvaged> salvage(StoredMember stored, SnapshotFiles& snapshots,
                         const ReplayStop& stop = {});

// Passes the entries of the salvaged log from `first` on to `take`, until it returns false.
Result<void> read_entries(const Salvaged& data, const ReadRecords& records, raft::Index first,
                          const std::function<bool(const raft::Entry&)>& take);

}  // namespace anchor::storage
