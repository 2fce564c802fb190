#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <optional>

#include "core/raft/raft.h"
#include "io/loop/loop_handles.h"
#include "io/loop/work_lane.h"
#include "io/storage/disk_scrub.h"

namespace anchor::server {

// Reads a member's files again and again, slowly and on another thread, so that rot is found
// before the data is needed.
class NodeScrub {
 public:
  struct Progress {
    std::uint64_t passes = 0;  // that are complete
    std::uint64_t read_bytes = 0;
    std::uint64_t findings = 0;
    // About how far the current pass is, from 0 to 1; nullopt between passes.
    std::optional<double> of_pass{};
  };
  // `first` is false if the same pass has found something else before.
  using Found = std::function<void(const io::DiskScrub::Finding&, bool first)>;

  // `interval` is the pause before each pass; zero means that there is none. All references must
  // outlive this object.
  NodeScrub(uv_loop_t* loop, Duration interval, const raft::Raft& raft, const io::LogStore& store,
            const io::SnapshotFiles& files, Found found);

  const Progress& progress() const { return progress_; }
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed);

 private:
  void begin_pass();
  void step();
  void stepped();
  bool is_current(const raft::DiskDamage& damage) const;

  const Duration interval_;
  const raft::Raft& raft_;
  const io::LogStore& store_;
  const io::SnapshotFiles& files_;
  const Found found_;
  Progress progress_;
  // These two belong to the lane's thread while a step runs.
  std::optional<io::DiskScrub> pass_;
  std::optional<io::DiskScrub::Finding> finding_;
  Progress before_pass_;
  std::uint64_t expected_bytes_ = 0;  // of this pass
  bool closing_ = false;
  io::WorkLane lane_;
  io::Timer timer_;
};

}  // namespace anchor::server
