#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/kv/store/store.h"
#include "core/storage/snapshot_codec.h"
#include "core/storage/snapshot_files.h"

namespace anchor::storage {

// Writes a snapshot of this server's state into its directory. After a crash at any step the
// snapshot is there completely or not at all, and older snapshots are unaffected.
class SnapshotSave {
 public:
  // Requires: `files` outlives this object, and no other save has the same position.
  SnapshotSave(SnapshotFiles& files, SnapshotMeta meta, kv::Store store);

  // Performs at most one disk operation. Returns nullopt until the snapshot is durable under its
  // name. Do not call again after a result or an error.
  Result<std::optional<SnapshotFile>> step();

 private:
  enum class Stage : std::uint8_t { kCreate, kWrite, kSync, kRename, kSyncDirectory };

  Result<void> write();

  SnapshotFiles& files_;
  std::string name_;
  std::string unfinished_name_;
  SnapshotWriter writer_;
  Stage stage_ = Stage::kCreate;
  std::uint64_t unsynced_bytes_ = 0;
};

}  // namespace anchor::storage
