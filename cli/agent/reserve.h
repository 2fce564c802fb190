#pragma once

#include <atomic>
#include <mutex>
#include <stop_token>
#include <string>
#include <string_view>

#include "cli/backup/object_names.h"
#include "cli/process/boot_clock.h"

namespace anchor::cli::backup {

// Expiry is declared before anything is deleted, so a full target needs room before it can get any.
// The reserve is a small object without meaning, which the agent gives up for that. Thread-safe.
class Reserve {
 public:
  // `store` must outlive this object.
  Reserve(ObjectStore& store, raft::ClusterId cluster_id);

  // Writes an object on which expiry depends. If that is refused, gives up the reserve and tries
  // again.
  Result<void> write(const std::string& name, std::string_view bytes);
  // Returns whether the reserve was given up a moment ago, so that its room is not for others.
  bool is_in_use() const { return BootClock::now() < in_use_until_.load(); }
  // Waits until it is not, and puts it back if that is still to be done. Hold the result while
  // another object is written.
  std::unique_lock<std::mutex> await_turn(const std::stop_token& stop);
  // Writes the reserve if it is missing.
  Result<void> restore();

 private:
  Result<void> write_if_missing();

  ObjectStore& store_;
  const std::string folder_;
  std::mutex writing_;
  std::atomic<bool> may_exist_ = true;
  std::atomic<BootClock::time_point> in_use_until_{};
};

}  // namespace anchor::cli::backup
