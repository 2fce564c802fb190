#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <optional>

#include "core/base/time.h"
#include "core/replica/replica.h"
#include "io/serving/http_server.h"
#include "io/storage/disk_reserve.h"
#include "io/storage/snapshot_worker.h"
#include "server/api/snapshot_routes.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Carries out what a member's replica wants done with snapshots: saves, sends, receives and deletes
// them. A snapshot that does not fit on the disk, or that could not be saved, is tried again
// later.
class NodeSnapshots {
 public:
  struct Handlers {
    // Passes an input to the replica.
    std::function<void(Input)> input;
    std::function<void(const raft::Message&)> send;
    // Returns how much room the disk has.
    std::function<const io::DiskRoomFound&()> disk_room;
    // The writing of a snapshot begins.
    std::function<void()> begun;
    // A snapshot that the replica has requested is durable.
    std::function<void()> saved;
    // A write to the disk failed. The process must end.
    std::function<void(const Error&)> disk_failed;
    // The state in memory does not match its digest. The process must end.
    std::function<void()> memory_damaged;
  };

  // All references must outlive this object, except `files`.
  NodeSnapshots(uv_loop_t* loop, const io::SnapshotFiles& files, std::uint64_t disk_reserve_bytes,
                Replica& replica, io::HttpResponder& http, Log& log, Handlers handlers);

  // Carries out the part of the output that concerns snapshots.
  void carry_out(Output& output);
  // See io::SnapshotWorker for these two.
  void abandon_save() { worker_.abandon_save(); }
  void hurry(bool now) { worker_.hurry(now); }
  // Saves a postponed snapshot if that is possible now. Call several times a second.
  void retry_postponed();
  // Checks the state in memory against its digest.
  void scrub() { worker_.scrub(replica_.store()); }
  // Returns whether a snapshot is being written, and not postponed.
  bool writing() const { return replica_.saves_snapshot() && !postponed_; }

  // The requests of clients for snapshots.
  SnapshotRequests& requests() { return requests_; }

  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed);

 private:
  // A snapshot that the replica has requested, and that is not being saved yet.
  struct Postponed {
    Instant until;
    bool failed;  // false: not enough disk space
  };

  io::SnapshotWorker::Handlers worker_handlers();
  bool has_room() const;
  void postpone(Postponed postponed);

  const std::uint64_t disk_reserve_bytes_;
  Replica& replica_;
  Log& log_;
  const Handlers handlers_;
  io::SnapshotWorker worker_;
  SnapshotRequests requests_;
  std::optional<Postponed> postponed_{};
};

}  // namespace anchor::server
