#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/codec/record_codec.h"
#include "core/repair/fetched_file.h"
#include "core/repair/holdings.h"
#include "core/repair/repair_messages.h"
#include "core/storage/recovery.h"

namespace anchor::repair {

inline constexpr const char* kAcknowledgedCommitLost =
    "the last commit in raft.wal is damaged, and was acknowledged";

// What is wrong with a directory from which a member cannot start, and what is left.
struct Damage {
  // The newest hard state. It has every term and vote that the member has sent.
  codec::StableState state;
  // Says why entries after the last one may be lost. If it is empty, only the holes are missing.
  std::string end_unknown{};
  std::vector<Hole> holes{};  // ascending
  // The last commit is incomplete (doubt.h). This is the last intact entry, or else the snapshot's.
  std::optional<raft::LogPosition> doubted_end{};
  std::optional<Fetched> fetched{};  // by earlier starts with that commit
  // As in storage::StoredMember. Set only together with `doubted_end`.
  std::optional<raft::LogPosition> damaged_commit{};
  // An operator accepts the loss of that commit, so it is treated like a torn one.
  bool gives_up_commit = false;
  raft::Index snapshot_index{};  // of the newest intact snapshot
  Holdings holdings{};
  bool has_access_control = false;
  std::uint64_t feature_level = 1;

  // Returns whether the member may give up its log, and take the leader's.
  bool may_shorten() const { return state.notes.kept() && !alone(); }
  // Returns whether no other server can ever lead.
  bool alone() const;
  // Returns the name by which an operator gives the last commit up. It names the directory and
  // its boot, so an option that stays, or that all servers share, gives up no other commit.
  std::string commit_name() const;
};

// Returns whether the only doubt about the write-ahead file is an incomplete last commit, and the
// member may be repaired.
bool doubts_last_commit(const storage::StoredMember& stored);

// Reads all of a member's data, and changes nothing. Returns an error if the member must not be
// repaired, or if its snapshots cannot be read.
Result<Damage> examine(const storage::StoredMember& stored, storage::SnapshotFiles& snapshots);

// What makes a log with holes whole again.
struct Mends {
  // Records that replace or join the stored ones.
  std::map<raft::Index, Bytes> records{};
  // A snapshot makes the records up to this index unnecessary.
  raft::Index discarded{};
};
void mend_with(Mends& mends, raft::ClusterId cluster_id, const Fetched& fetched);
// Changes `stored` as if the mends were written.
void add_mends(storage::StoredMember& stored, const Mends& mends);
// Adds the entries that starts have fetched for an incomplete last commit. They suit only a new
// cluster (storage::salvage), since the doubt has not ended.
Result<void> add_fetched(storage::StoredMember& stored, storage::SnapshotFiles& snapshots);

}  // namespace anchor::repair
