#pragma once

#include <uv.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "core/raft/types/raft_types.h"
#include "io/loop/loop_handles.h"
#include "io/loop/work_lane.h"

namespace anchor::io {

// The result of a check of a disk's free space.
struct DiskRoomFound {
  bool short_of_disk = false;
  std::uint64_t free_bytes = 0;
  // Says why the free space is unknown or why no space can be reserved; else empty.
  std::string problem{};
  bool measured = true;  // false without a reserve, and on a file system without sizes
};

// The snapshot that must fit on the disk.
struct NextSnapshot {
  std::uint64_t bytes = 0;
  // Its position while it is being saved. Only its unwritten part must then fit beside the reserve.
  std::optional<raft::LogPosition> saving{};
};

// Returns `bytes`, or a quarter of a small volume, so that room for data is left.
std::uint64_t fitting_reserve(const std::string& directory, std::uint64_t bytes);
// Returns the free space from which on a reserve of this size is created.
inline std::uint64_t room_for_reserve(std::uint64_t reserve_bytes) {
  return reserve_bytes + reserve_bytes / 2;
}

// Deletes the reserve file of DiskReserve, which creates it again when there is room.
void release_reserve(const std::string& directory);
// Does so if the disk is nearly full, or would be after a start has written `bytes` beyond its
// usual writes. Call before those writes, since no DiskReserve exists yet.
void make_room_for_start(const std::string& directory, std::uint64_t bytes = 0);

// Reserves disk space with a file that has no other use. When the rest of the disk is nearly full,
// the file is deleted, and its space serves operations that free more: deletes, and the compaction
// of the log after a snapshot. The file is created again when there is plenty of free space.
class DiskReserve {
 public:
  // Puts the file into `directory`, which must belong to this process. The file gets `bytes`, or a
  // quarter of the volume if that is less. With zero bytes the disk never counts as short of space.
  DiskReserve(const std::string& directory, std::uint64_t bytes);

  std::uint64_t bytes() const { return bytes_; }

  // Checks the free space, and deletes or creates the file as needed. The disk also counts as short
  // if the snapshot would not fit beside the file. `next_bytes`, which are about to be written,
  // count as used. Blocks until the disk has answered.
  DiskRoomFound look(const NextSnapshot& snapshot = {}, std::uint64_t next_bytes = 0);

 private:
  bool keep();

  std::string directory_;
  std::string path_;
  std::uint64_t bytes_;
  bool kept_ = false;
  std::string problem_;
};

// Checks the free space without blocking the loop: periodically, and on the threads that write. A
// fast disk could fill while a check waits for another thread.
class DiskWatch {
 public:
  struct Handlers {
    std::function<NextSnapshot()> next_snapshot;
    // Called when the disk becomes short of space, when it has enough again, and when the problem
    // changes. The constructor may call it too.
    std::function<void(const DiskRoomFound&)> changed;
    // Returns whether the directory is still this process's. Called on any thread.
    std::function<bool()> has_directory = [] { return true; };
  };
  // Functions and handlers are for the loop's thread, unless their comments say otherwise.
  DiskWatch(uv_loop_t* loop, const std::string& directory, std::uint64_t reserve_bytes,
            Handlers handlers);
  // Requires: closed.
  ~DiskWatch() = default;
  DiskWatch(const DiskWatch&) = delete;
  DiskWatch& operator=(const DiskWatch&) = delete;

  // Returns the latest result that has reached the loop.
  const DiskRoomFound& latest() const { return latest_; }
  // Makes a check if one is due, then calls `work`, which writes `bytes`. Until it returns, all
  // checks count these bytes as used. Call on the thread that writes.
  void write(std::uint64_t bytes, const std::function<void()>& work);
  // Makes a check for the snapshot that follow() has announced. The free space in the result
  // includes that of a deleted reserve file, and excludes what running writes need. Call on the
  // thread that is about to save the snapshot.
  DiskRoomFound make_room();
  // Reports what the other threads have found, and tells them about the next snapshot. Call when a
  // commit is durable, and before the saving of a snapshot begins.
  void follow();
  void close(std::function<void()> closed);

 private:
  void tick();
  DiskRoomFound look();  // on another thread
  void found(const DiskRoomFound& found);

  Handlers handlers_;
  std::mutex reserve_mutex_;  // held during a check; the loop never takes it
  DiskReserve reserve_;
  const std::uint64_t looks_after_bytes_;
  std::atomic<std::uint64_t> written_bytes_ = 0;                  // since a writer's latest check
  std::atomic<std::chrono::steady_clock::time_point> looked_at_;  // when that was
  std::atomic<std::uint64_t> writing_bytes_ = 0;                  // of the running calls of write()
  std::mutex shared_mutex_;                                       // held only to copy the next two
  NextSnapshot snapshot_;
  std::optional<DiskRoomFound> unreported_;
  WorkLane lane_;
  Timer timer_;
  std::uint64_t ticks_ = 0;
  DiskRoomFound latest_;
};

}  // namespace anchor::io
