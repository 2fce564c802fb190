#pragma once

#include <string>

#include "core/base/time.h"
#include "tests/cluster/harness/slow_disk_state.h"

namespace anchor::cluster {

// Delays syncs, or lets one operation fail, in a process that is started with variable()
// (slow_disk_preload.cc).
class SlowDisk {
 public:
  // The file at `path` is shared with the process.
  explicit SlowDisk(std::string path);
  ~SlowDisk();
  SlowDisk(const SlowDisk&) = delete;
  SlowDisk& operator=(const SlowDisk&) = delete;

  // Returns the variable ("NAME=value") with which libslow_disk.so finds the file.
  std::string variable() const { return "SLOW_DISK_FILE=" + path_; }
  // Delays each sync that begins after this call.
  void delay_syncs(Duration delay);
  // The last step of the next commit to this file, or to any, reports an error.
  void fail_next_commit(const decltype(DiskFault::file)& file = {}) {
    state_->fault.file = file;
    state_->fails_durable_write = true;
  }
  // Lets `spared` matching operations pass, and strikes the next one.
  void inject(const DiskFault& fault, std::int64_t spared = 0) {
    state_->fault = fault;
    state_->until_fault = spared + 1;
  }
  bool has_struck() const { return state_->until_fault <= 0; }
  // Returns whether the fault was still waiting.
  bool withdraw_fault() { return state_->until_fault.exchange(0) > 0; }

 private:
  const std::string path_;
  SlowDiskState* state_ = nullptr;
};

}  // namespace anchor::cluster
