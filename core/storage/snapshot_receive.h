#pragma once

#include <cstdint>
#include <optional>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/raft/types/raft_types.h"
#include "core/storage/snapshot_codec.h"
#include "core/storage/snapshot_directory.h"
#include "core/storage/snapshot_files.h"

namespace anchor::storage {

// Writes a snapshot from another server into this server's directory. After a crash the snapshot is
// there completely or not at all.
class SnapshotReceive {
 public:
  // `file` is the identity that the sender announced. Requires: `files` outlives this object, and
  // there is no other receive at the same time. An earlier, unfinished one is discarded.
  SnapshotReceive(SnapshotFiles& files, raft::ClusterId cluster_id, const SnapshotFile& file);

  // The offset at which the next bytes must begin.
  std::uint64_t received_bytes() const { return received_bytes_; }
  bool complete() const { return created_ && received_bytes_ == file_.size_bytes; }

  // Returns whether the bytes were written. They must begin at received_bytes() and end within the
  // file. Repeated or early bytes are ignored.
  Result<bool> write(std::uint64_t offset, ByteView bytes);

  // Does one part of the remaining work. Requires: complete(). Returns nullopt until all is done,
  // then the durable snapshot. If it is damaged or not the announced one, removes it and returns a
  // DamagedSnapshot: it must be fetched again. Do not call again after a result or an error.
  Result<std::optional<CheckedSnapshot>> step();

 private:
  enum class Stage : std::uint8_t { kReceive, kCheck, kRename, kSyncDirectory };

  Result<std::optional<CheckedSnapshot>> check();

  SnapshotFiles& files_;
  SnapshotFile file_;
  SnapshotCheck check_;
  Stage stage_ = Stage::kReceive;
  bool created_ = false;
  std::uint64_t received_bytes_ = 0;
  std::uint64_t synced_bytes_ = 0;
  // Set when the snapshot was verified.
  std::optional<Snapshot> snapshot_;
};

}  // namespace anchor::storage
