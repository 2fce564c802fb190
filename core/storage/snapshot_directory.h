#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/raft/types/raft_types.h"
#include "core/storage/snapshot_codec.h"
#include "core/storage/snapshot_files.h"

namespace anchor::storage {

// The files in {dir}/snapshots/:
//   <index>-<term>.snap      a snapshot, complete and durable before it got this name
//   <index>-<term>.snap.new  a snapshot that this server is writing (snapshot_save.h)
//   received.part            a snapshot that another server is sending (snapshot_receive.h)
// The latter two are useless after a restart.
inline constexpr std::string_view kReceivedPart = "received.part";
std::string snapshot_name(raft::LogPosition position);
std::string unfinished_snapshot_name(raft::LogPosition position);
// Returns whether the file is one of the latter two.
bool is_unfinished_snapshot(std::string_view name);
// Returns nullopt if `name` does not have the form of snapshot_name().
std::optional<raft::LogPosition> parse_snapshot_name(std::string_view name);

// A file with invalid contents. Failures to read the disk are errors instead.
struct DamagedSnapshot {
  std::string name;
  std::string reason;
};
using CheckedSnapshot = std::variant<Snapshot, DamagedSnapshot>;

// Reads a snapshot file in pieces of limited size and verifies all of it.
class SnapshotCheck {
 public:
  // Requires: `files` outlives this object.
  SnapshotCheck(SnapshotFiles& files, std::string name, raft::ClusterId cluster_id,
                raft::LogPosition position);

  // Reads the next piece. Returns nullopt until the file is complete. Do not call again after a
  // result.
  Result<std::optional<CheckedSnapshot>> step();

 private:
  CheckedSnapshot finish();
  DamagedSnapshot damaged(std::string reason) const { return {name_, std::move(reason)}; }

  SnapshotFiles& files_;
  std::string name_;
  raft::ClusterId cluster_id_;
  raft::LogPosition position_;
  std::uint64_t offset_ = 0;
  SnapshotReader reader_;
};

// Verifies the checksums of a snapshot file in pieces, without loading its state.
class SnapshotFileScan {
 public:
  // Requires: `files` outlives this object.
  SnapshotFileScan(SnapshotFiles& files, raft::ClusterId cluster_id, raft::LogPosition position)
      : files_(files), cluster_id_(cluster_id), position_(position) {}

  // As in SnapshotCheck.
  using Outcome = std::variant<SnapshotFile, DamagedSnapshot>;
  Result<std::optional<Outcome>> step();
  std::uint64_t read_bytes() const { return offset_; }

 private:
  SnapshotFiles& files_;
  raft::ClusterId cluster_id_;
  raft::LogPosition position_;
  std::uint64_t offset_ = 0;
  SnapshotScan scan_;
};
// Returns the newest snapshot that passes that scan; nullopt if none does. Changes nothing.
Result<std::optional<SnapshotFile>> newest_intact_snapshot(SnapshotFiles& files,
                                                           raft::ClusterId cluster_id);
// Returns the description in the newest snapshot whose first frame is intact; nullopt if none is.
std::optional<SnapshotMeta> newest_snapshot_meta(SnapshotFiles& files, raft::ClusterId cluster_id);

// The snapshots found in a directory. Damaged files are kept for the operator to examine.
struct RecoveredSnapshots {
  // The newest undamaged snapshot.
  std::optional<Snapshot> newest;
  // That snapshot and the older ones, newest first. Only the footer of the older files was checked:
  // a server that receives one verifies it.
  std::vector<SnapshotFile> files;
  std::vector<DamagedSnapshot> damaged;
};
// Makes all snapshots durable, and removes unfinished ones.
Result<void> remove_unfinished_snapshots(SnapshotFiles& files);
// Call at start. Removes unfinished files and reads the newest undamaged snapshot. The returned
// snapshots are durable.
Result<RecoveredSnapshots> recover_snapshots(SnapshotFiles& files, raft::ClusterId cluster_id);

// Durably removes all snapshots that are not in `keep`, including damaged ones. Snapshots newer
// than all in `keep` stay, since they may have been written after that list was made.
Result<void> prune_snapshots(SnapshotFiles& files, std::span<const raft::LogPosition> keep);

// Returns a piece of a snapshot file for sending. A piece shorter than `max_bytes` is the last one.
// Returns nullopt if the file no longer exists.
Result<std::optional<Bytes>> read_snapshot(SnapshotFiles& files, raft::LogPosition position,
                                           std::uint64_t offset, std::size_t max_bytes);

}  // namespace anchor::storage
