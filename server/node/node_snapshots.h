#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/replica/replica.h"
#include "io/loop/loop_handles.h"
#include "io/storage/disk_reserve.h"
#include "io/storage/snapshot_worker.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Carries out what a member's replica wants done with snapshots: saves, sends, receives and deletes
// them. A snapshot that does not fit on the disk, or that could not be saved, is tried again
// later.
class NodeSnapshots {
 public:
  struct Options {
    std::uint64_t disk_reserve_bytes = 0;
    // Interval at which the state is checked against its digest, to detect damaged memory.
    Duration scrub_interval{};
  };
  struct Handlers {
    // Passes an input to the replica.
    std::function<void(Input)> input;
    std::function<void(const raft::Message&)> send;
    // Returns how much room the disk has.
    std::function<const io::DiskRoomFound&()> disk_room;
    // These two are called on the worker's threads; see io::DiskWatch.
    std::function<io::DiskRoomFound()> make_room;
    std::function<void(std::uint64_t, const std::function<void()>&)> write;
    // A snapshot is about to be handed to the worker.
    std::function<void()> begun;
    // A snapshot that the replica has requested is durable.
    std::function<void()> saved;
    // A snapshot could not be sent, received or removed.
    std::function<void(const Error&)> disk_failed;
    // The state in memory does not match its digest. The process must end.
    std::function<void()> memory_damaged;
  };

  // All references must outlive this object, except `files`.
  NodeSnapshots(uv_loop_t* loop, const io::SnapshotFiles& files, const Options& options,
                const Replica& replica, Log& log, Handlers handlers);

  // Carries out the part of the output that concerns snapshots.
  void carry_out(Output& output);
  void drop_received() { worker_.drop_received(); }
  // See io::SnapshotWorker for these three.
  void free_later(std::vector<io::RemovedFile> files) { worker_.free_later(std::move(files)); }
  void abandon_save() { worker_.abandon_save(); }
  void hurry(bool now) { worker_.hurry(now); }
  // Asks the replica for its state if a postponed snapshot can be saved now. Call several times a
  // second.
  void retry_postponed();
  // Returns whether a snapshot is being written, and not postponed.
  bool writing() const { return replica_.saves_snapshot() && !postponed_; }
  // Returns the snapshot that is being written, or else one of the present state.
  io::NextSnapshot next() const;
  // Returns whether the disk has room for another snapshot.
  bool has_room() const;
  // Returns whether the snapshot in progress could not be saved, although there was room.
  bool fails() const { return postponed_ && postponed_->failed; }
  // Returns why the snapshot in progress is postponed; an empty text if it is not.
  std::string obstacle() const { return postponed_ ? postponed_->reason : ""; }
  const io::SnapshotFiles& files() const { return files_; }
  const io::Rests& rests() const { return worker_.rests(); }

  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed);

 private:
  // A snapshot that the replica has requested, and that is not being saved yet.
  struct Postponed {
    Instant until;
    bool failed;  // false: not enough disk space
    std::string reason;
  };

  io::SnapshotWorker::Handlers worker_handlers();
  // May be called on any thread.
  bool fits(std::uint64_t bytes, const io::DiskRoomFound& room) const;
  void wait_for_room(Instant at_least_until);

  const std::uint64_t disk_reserve_bytes_;
  const Replica& replica_;
  Log& log_;
  const Handlers handlers_;
  const io::SnapshotFiles files_;
  io::SnapshotWorker worker_;
  io::Timer scrub_timer_;
  std::optional<Postponed> postponed_{};
  io::NextSnapshot begun_{};  // valid while writing()
};

}  // namespace anchor::server
