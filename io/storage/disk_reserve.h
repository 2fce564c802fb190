#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <string>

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

// Returns `bytes`, or a quarter of a small volume, so that room for data is left.
std::uint64_t fitting_reserve(const std::string& directory, std::uint64_t bytes);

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
  // if `needed_bytes` would not fit beside the file. While they are being written (`writing`), only
  // the unwritten part counts. Blocks until the disk has answered.
  DiskRoomFound look(std::uint64_t needed_bytes = 0, bool writing = false);

 private:
  bool keep();

  std::string directory_;
  std::string path_;
  std::uint64_t bytes_;
  bool kept_ = false;
  std::string problem_;
};

// Checks the free space without blocking the loop: periodically, and after much was written.
class DiskWatch {
 public:
  struct Handlers {
    // Returns how many bytes the next snapshot needs.
    std::function<std::uint64_t()> needed_bytes;
    // Returns whether a snapshot is being written.
    std::function<bool()> writing;
    // Called when the disk becomes short of space, when it has enough again, and when the problem
    // changes. The constructor may call it too.
    std::function<void(const DiskRoomFound&)> changed;
    // Returns whether the directory is still this process's. Called on another thread.
    std::function<bool()> has_directory = [] { return true; };
  };
  // Use this object on the loop's thread. The handlers are called on that thread too.
  DiskWatch(uv_loop_t* loop, const std::string& directory, std::uint64_t reserve_bytes,
            Handlers handlers);
  // Requires: closed.
  ~DiskWatch() = default;
  DiskWatch(const DiskWatch&) = delete;
  DiskWatch& operator=(const DiskWatch&) = delete;

  // Returns the result of the latest check.
  const DiskRoomFound& latest() const { return latest_; }
  // Call before `bytes` are written to the disk.
  void writing(std::uint64_t bytes);
  void close(std::function<void()> closed);

 private:
  void look();
  void found(const DiskRoomFound& found);

  Handlers handlers_;
  DiskReserve reserve_;  // used by the lane's thread while the lane is not idle
  const std::uint64_t looks_after_bytes_;
  std::uint64_t written_bytes_ = 0;  // since the latest check
  WorkLane lane_;
  uv_timer_t timer_{};
  DiskRoomFound latest_;
  std::function<void()> closed_;
};

}  // namespace anchor::io
