#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <utility>

#include "core/replica/replica_io.h"
#include "io/loop/work_lane.h"
#include "io/storage/log_store.h"

namespace anchor::io {

// Reads old entries for followers without blocking the loop or the disk's writer. Call it on the
// loop's thread, where it also calls back.
class LogReader {
 public:
  // `store` must outlive this object.
  LogReader(uv_loop_t* loop, const LogStore& store, std::function<void(EntriesRead)> done)
      : store_(store), done_(std::move(done)), lane_(loop) {}

  void read(raft::LogRead request) {
    auto result = std::make_shared<EntriesRead>(EntriesRead{std::move(request), {}});
    lane_.run(
        [this, result] {
          result->entries = store_.read_entries(result->read.first, result->read.last);
        },
        [this, result] { done_(std::move(*result)); });
  }

  // Cancels all reads. Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed) { lane_.stop(std::move(closed)); }

 private:
  const LogStore& store_;
  const std::function<void(EntriesRead)> done_;
  WorkLane lane_;
};

}  // namespace anchor::io
