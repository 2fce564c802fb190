#pragma once

#include <uv.h>

#include <functional>
#include <string>

#include "core/repair/holdings.h"
#include "core/replica/replica_io.h"
#include "io/loop/work_lane.h"
#include "io/storage/disk_snapshot_files.h"
#include "io/storage/log_store.h"

namespace anchor::server {

// Answers the questions of damaged members (core/repair/repair.h), without blocking the loop.
class NodeHelp {
 public:
  // `input` passes an input to the replica. `raft` and `store` must outlive this object.
  NodeHelp(uv_loop_t* loop, const raft::Raft& raft, const io::LogStore& store,
           const io::SnapshotFiles& files, std::function<void(Input)> input)
      : raft_(raft),
        store_(store),
        files_(files.of_the_same_directory()),
        input_(std::move(input)),
        lane_(loop) {}

  // Calls `reply` at most once.
  void answer(const repair::Question& question, std::function<void(const repair::Answer&)> reply);
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed) { lane_.stop(std::move(closed)); }

 private:
  const raft::Raft& raft_;
  const io::LogStore& store_;
  io::SnapshotFiles files_;  // for the lane's thread
  const std::function<void(Input)> input_;
  std::size_t waiting_ = 0;
  io::WorkLane lane_;
};

}  // namespace anchor::server
