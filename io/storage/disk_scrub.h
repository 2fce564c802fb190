#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/raft/upkeep/mending.h"
#include "core/storage/snapshot_directory.h"
#include "io/storage/disk_snapshot_files.h"
#include "io/storage/lmdb_check.h"
#include "io/storage/log_store.h"

namespace anchor::io {

// One pass over a running member's files, which reads them from the disk and verifies them. A file
// that cannot be read counts as damaged. Any thread may use it, but only one at a time.
class DiskScrub {
 public:
  // What the member has when the pass begins.
  struct Plan {
    raft::ClusterId cluster_id;
    raft::Index first_entry;
    raft::Index last_entry;  // a busy log grows faster than it is read
    std::vector<raft::LogPosition> snapshots;
  };
  struct Finding {
    raft::DiskDamage damage;
    std::string text;
    bool vanished = false;  // which says nothing about the disk
  };

  // `store` must outlive this object.
  DiskScrub(const LogStore& store, const SnapshotFiles& files, Plan plan);
  DiskScrub(const DiskScrub&) = delete;
  DiskScrub& operator=(const DiskScrub&) = delete;

  // Reads about a megabyte. A finding in a snapshot may also mean that the member has removed the
  // file. Requires: !done().
  std::optional<Finding> step();
  bool done() const { return stage_ == Stage::kSnapshots && plan_.snapshots.empty(); }
  std::uint64_t read_bytes() const { return database_.read_bytes + snapshot_bytes_; }

 private:
  enum class Stage : std::uint8_t { kSmallFiles, kDatabase, kSnapshots };

  std::optional<Finding> scan_small_files();
  std::optional<Finding> scan_database();
  void take_value(std::string_view bucket, ByteView key, ByteView value);
  std::optional<Finding> scan_snapshot();

  const LogStore& store_;
  SnapshotFiles files_;
  Plan plan_;
  Stage stage_ = Stage::kSmallFiles;
  LmdbScan database_;
  std::optional<Finding> in_values_;  // the worst of the current part of the database
  std::optional<storage::SnapshotFileScan> snapshot_;
  std::uint64_t snapshot_bytes_ = 0;
};

}  // namespace anchor::io
