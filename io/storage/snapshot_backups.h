#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "core/base/result.h"
#include "core/storage/snapshot_codec.h"
#include "core/storage/snapshot_directory.h"
#include "io/loop/work_lane.h"
#include "io/storage/disk_snapshot_files.h"
#include "io/storage/file.h"
#include "io/storage/rests.h"

namespace anchor::io {

// A snapshot that was read to its end and is undamaged. A file stays readable after its removal
// from the directory.
struct Backup {
  storage::SnapshotSummary summary;
  // Returns the next piece; an empty one at the end. Blocks, so use SnapshotBackups::read().
  std::function<Result<std::string>()> next_piece;
};
struct NoSuchSnapshot {};

// Verifies and reads snapshots for clients without blocking the loop. It works on one piece at a
// time, so that clients need not wait for each other's snapshots to end. Call it on the loop's
// thread, where it also calls back.
class SnapshotBackups {
 public:
  using Opened =
      std::variant<std::shared_ptr<const Backup>, NoSuchSnapshot, storage::DamagedSnapshot>;

  // `rests` must outlive all work.
  SnapshotBackups(uv_loop_t* loop, const SnapshotFiles& files, const Rests& rests)
      : files_(files.of_the_same_directory()),
        rests_(rests),
        lane_(loop, WorkLane::Serves::kClients) {}
  SnapshotBackups(const SnapshotBackups&) = delete;
  SnapshotBackups& operator=(const SnapshotBackups&) = delete;

  // Verifies the snapshot of this position, and opens it.
  void open(raft::LogPosition position, std::function<void(Result<Opened>)> opened,
            const Sender& sender = {});
  // Does the same for a state in memory, without the disk. The state is checked against its digest,
  // and encoded twice, first for its size, so that only one piece is in memory.
  void open(const storage::SnapshotMeta& meta, const kv::Store& store,
            std::function<void(Result<Opened>)> opened, const Sender& sender = {});
  // Reads the next piece.
  void read(std::shared_ptr<const Backup> backup, std::function<void(Result<std::string>)> done,
            const Sender& sender = {});

  // Cancels all work. Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed) { lane_.stop(std::move(closed)); }

 private:
  // Does the next piece of the work before a download, on a thread. Returns nullopt unless that
  // was the last.
  using Step = std::function<std::optional<Result<Opened>>()>;
  struct Preparation;

  void go_on(const std::shared_ptr<Preparation>& preparation);

  SnapshotFiles files_;
  const Rests& rests_;
  WorkLane lane_;
};

}  // namespace anchor::io
