#pragma once

#include <uv.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "core/base/result.h"
#include "core/replica/replica.h"
#include "core/storage/snapshot_receive.h"
#include "core/storage/snapshot_save.h"
#include "io/loop/work_lane.h"
#include "io/storage/disk_snapshot_files.h"
#include "io/storage/rests.h"

namespace anchor::io {

// Carries out a replica's work on snapshots without blocking the loop: saves its own, reads the
// chunks that it sends, and writes those that a leader sends. Call it on the loop's thread, where
// it also calls back.
class SnapshotWorker {
 public:
  struct Handlers {
    std::function<void(SnapshotSaved)> saved;
    // A snapshot could not be saved, perhaps for lack of space. Its unfinished file was removed.
    std::function<void(const Error&)> not_saved;
    // A snapshot was not begun, because `fits` has returned false.
    std::function<void()> no_room;
    std::function<void(SnapshotWritten)> written;
    std::function<void(SnapshotReceived)> received;
    // A message to send, complete with its chunk.
    std::function<void(raft::Message)> chunk_read;
    // A snapshot from a leader does not match its description, and was discarded.
    std::function<void(const storage::DamagedSnapshot&)> damaged;
    // A snapshot could not be sent, received or removed. The worker remains usable.
    std::function<void(const Error&)> failed;
    // The state does not match its digest: memory is damaged, and the process must end. No further
    // snapshot is saved.
    std::function<void()> state_damaged;
    // Must call the function, which writes so many bytes of a leader's snapshot. Called on the
    // thread that writes.
    std::function<void(std::uint64_t, const std::function<void()>&)> write;
    // Returns whether the disk has room for a snapshot of so many bytes. Called on the thread that
    // is about to save it.
    std::function<bool(std::uint64_t)> fits;
  };

  // Saving, sending and receiving have a lane each, so that none waits for another. `files` says
  // which directory to use.
  SnapshotWorker(uv_loop_t* loop, const SnapshotFiles& files, raft::ClusterId cluster_id,
                 Handlers handlers);
  // Requires: closed.
  ~SnapshotWorker() = default;
  SnapshotWorker(const SnapshotWorker&) = delete;
  SnapshotWorker& operator=(const SnapshotWorker&) = delete;

  void save(SnapshotSave request);
  // Ends the running save with Handlers::not_saved, to free the state that it holds.
  void abandon_save() { abandons_save_ = true; }
  Rests& rests() { return rests_; }
  const Rests& rests() const { return rests_; }
  // While set, saving does not rest.
  void hurry(bool now) { hurries_.store(now, std::memory_order_relaxed); }
  // While set, the space of a removed snapshot is freed in one step, which delays other syncs.
  void need_space(bool now) { needs_space_.store(now, std::memory_order_relaxed); }
  // Checks the state against its digest. Does nothing while a snapshot is being saved, which
  // includes this check, or while the previous check still runs.
  void scrub(kv::Store store);
  void read(raft::SnapshotChunk chunk);
  void receive(raft::InstallSnapshot part);
  // Removes a leader's unfinished snapshot. A transfer in progress begins again.
  void drop_received();
  void keep(std::vector<raft::LogPosition> positions);
  void free_later(std::vector<RemovedFile> files);

  // Cancels all work. Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed);

 private:
  struct Receiving {
    raft::SnapshotFile file;
    storage::SnapshotReceive receive;
  };

  void check_digest(kv::Store store);
  // These run on a thread.
  void rest_after(std::chrono::steady_clock::time_point began) const;
  // Carries out all steps of a save or a verification. Returns nullopt if it was cancelled.
  template <typename Steps>
  auto carry_out(Steps& steps, bool saves) -> decltype(steps.step());
  void free(RemovedFile file);

  void verify();
  void not_received(const Error& error);
  void received(storage::CheckedSnapshot checked);

  const raft::ClusterId cluster_id_;
  const Handlers handlers_;
  // One for each lane, for the thread that runs its job.
  SnapshotFiles saving_files_;
  SnapshotFiles sending_files_;
  SnapshotFiles receiving_files_;
  WorkLane saving_;
  WorkLane sending_;
  WorkLane receiving_;
  // Used by the receiving lane's thread, and by the loop's thread while no job of that lane runs.
  std::optional<Receiving> received_;
  Rests rests_;
  std::atomic<bool> stop_ = false;
  std::atomic<bool> hurries_ = false;
  std::atomic<bool> needs_space_ = false;
  std::atomic<bool> abandons_save_ = false;
  // A part of a leader's snapshot was queued behind the last keep().
  std::atomic<bool> part_waits_ = false;
};

}  // namespace anchor::io
