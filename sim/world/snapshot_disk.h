#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "core/replica/replica.h"
#include "core/storage/snapshot_receive.h"
#include "core/storage/snapshot_save.h"
#include "sim/world/decay.h"
#include "sim/world/virtual_files.h"

namespace anchor::sim {

// A node's snapshots: the production protocol on virtual files, one operation at a time. Only a
// save may fail. VirtualFiles simulates the effects of a crash.
class SnapshotDisk {
 public:
  explicit SnapshotDisk(raft::ClusterId cluster_id) : cluster_id_(cluster_id) {}

  storage::SnapshotFiles& files() { return files_; }
  // Returns the position of the newest durable snapshot.
  raft::LogPosition newest() const { return newest_; }

  // The save fails if it needs more operations than `fails_after`. Requires: no snapshot is being
  // saved.
  void begin_save(SnapshotSave request, std::uint64_t fails_after = UINT64_MAX);
  // Writes the part if it is the next one. Returns how many bytes of its file have been received. A
  // file that is being verified accepts no more parts.
  std::uint64_t receive(const raft::InstallSnapshot& part);
  // A file was received completely, found damaged and discarded.
  struct Damaged {
    raft::SnapshotFile file;
  };
  struct NotSaved {};
  using Done = std::variant<SnapshotSaved, NotSaved, SnapshotReceived, Damaged>;
  bool busy() const { return saving_.has_value() || verifying(); }
  // Carries out one operation for each file in progress. Returns what was completed.
  std::vector<Done> step();

  DiskEffort take_effort() { return files_.take_effort(); }

  // Returns nullopt if the file has vanished.
  std::optional<Bytes> read(const raft::InstallSnapshot& part, std::uint64_t max_bytes);
  // Returns the digest of the newest snapshot's state. Requires: no snapshot is being written.
  std::uint64_t digest();
  void prune(const std::vector<raft::LogPosition>& keep);

  // Call with the snapshot that recovery has found and made durable; zero if there is none.
  void found(raft::LogPosition position) { newest_ = position; }
  // Damages the newest snapshot. Requires: there is one, and !busy().
  void rot(const Decay& decay);
  // Deletes all files. Requires: !busy().
  void vanish();
  // Returns whether the snapshot has vanished, and was not saved again.
  bool lacks(raft::LogPosition position) const { return vanished_.contains(position.index); }
  SnapshotDisk durable_copy() const;
  // Ends the process. If power is lost, unsynced data may be lost too.
  void crash(bool power_lost, const VirtualFiles::Choose& choose);

 private:
  struct Receiving {
    raft::SnapshotFile file;
    storage::SnapshotReceive receive;
  };

  bool verifying() const { return receiving_ && receiving_->receive.complete(); }
  void durable(raft::LogPosition position);

  raft::ClusterId cluster_id_;
  VirtualFiles files_;
  std::optional<storage::SnapshotSave> saving_;
  raft::LogPosition saving_position_;
  std::uint64_t operations_left_ = 0;  // until the save fails
  std::optional<Receiving> receiving_;
  raft::LogPosition newest_;
  std::set<raft::Index> vanished_;  // under the running process
};

}  // namespace anchor::sim
