#pragma once

#include <string>
#include <vector>

#include "core/base/time.h"
#include "tests/cluster/harness/slow_disk_state.h"

namespace anchor::cluster {

// Delays syncs, or lets one commit fail, in a process that is started with environment()
// (slow_disk_preload.cc).
class SlowDisk {
 public:
  // The file at `path` is shared with the process.
  explicit SlowDisk(std::string path);
  ~SlowDisk();
  SlowDisk(const SlowDisk&) = delete;
  SlowDisk& operator=(const SlowDisk&) = delete;

  std::vector<std::string> environment() const;
  // Delays each sync that begins after this call.
  void delay_syncs(Duration delay);
  // The last step of the next commit to the database reports an error.
  void fail_next_commit() { state_->fails_durable_write = true; }

 private:
  const std::string path_;
  SlowDiskState* state_ = nullptr;
};

}  // namespace anchor::cluster
