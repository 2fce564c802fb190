#pragma once

#include <optional>
#include <string>

#include "core/storage/recovery.h"
#include "io/storage/disk_snapshot_files.h"
#include "io/storage/file.h"

namespace anchor::io {

// Keeps servers out of the directory while the result exists.
Result<std::optional<File>> lock_directory(const std::string& directory);

// The files of a stopped server, locked and open for reading.
struct StoppedMember {
  static Result<StoppedMember> open(const std::string& directory);
  // Requires: the caller keeps servers out of the directory.
  static Result<StoppedMember> open_locked(const std::string& directory);

  std::optional<File> lock;
  storage::StoredMember stored;
  SnapshotFiles snapshots;
};

}  // namespace anchor::io
