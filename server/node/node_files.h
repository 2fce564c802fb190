#pragma once

#include <uv.h>

#include <functional>
#include <optional>
#include <span>
#include <string>

#include "core/replica/replica.h"
#include "io/diagnosis/health/status.h"
#include "io/loop/loop_handles.h"
#include "io/loop/work_lane.h"
#include "io/storage/file_keeper.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Connects a replica with the keeper of its files: reports files that vanish, and has the replica
// replace its snapshot.
class NodeFiles {
 public:
  struct Handlers {
    std::function<void(Input)> input;
    // The process must end.
    std::function<void(const Error&)> disk_failed;
    // See NodeSnapshots::obstacle().
    std::function<std::string()> snapshot_obstacle;
  };

  // All references must outlive this object.
  NodeFiles(uv_loop_t* loop, io::DataDirectory& directory, io::LogStore& store,
            const Replica& replica, Log& log, Handlers handlers);

  // Call after each step, before its output is carried out.
  void follow_replica();
  // For the disk's thread; see io::FileKeeper.
  Result<void> commit(std::span<const raft::PersistBatch> batches) {
    return keeper_.commit(batches);
  }

  const io::DataDirectory& directory() const { return directory_; }
  bool are_missing() const { return loss_.lasts; }
  // Returns nullopt unless files are missing.
  std::optional<monitor::Warning> warning() const;
  // Describes the state in memory. Requires: the replica serves, and has applied an entry.
  storage::SnapshotMeta meta_of_state() const;

  // Makes a last attempt to write missing files. Requires: no snapshot is being saved.
  void close(std::function<void()> closed);

 private:
  void look();
  void report();
  Result<raft::LogPosition> save_state() const;

  const io::DataDirectory& directory_;
  const Replica& replica_;
  Log& log_;
  const Handlers handlers_;
  io::FileKeeper keeper_;
  std::optional<raft::LogPosition> snapshot_;  // as the keeper knows it
  io::FileKeeper::Loss loss_;                  // as it was last reported
  io::WorkLane lane_;
  io::Timer timer_;
};

}  // namespace anchor::server
