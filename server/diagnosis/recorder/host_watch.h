#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>

#include "core/base/time.h"
#include "io/system/host_counters.h"

namespace anchor::server {

// Reads the kernel's counters on a thread of its own, so that the loop never waits for them.
class HostWatch {
 public:
  struct Reading {
    io::HostDelays delays;  // since the previous reading, or since this object was made
    Instant ended;
  };

  HostWatch();
  ~HostWatch();
  HostWatch(const HostWatch&) = delete;
  HostWatch& operator=(const HostWatch&) = delete;

  // Begins a reading, and drops one that was not taken.
  void ask();
  // Returns nullopt until the reading has ended.
  std::optional<Reading> take();

 private:
  void run();

  std::mutex mutex_;
  std::condition_variable wake_;
  bool asked_ = false;
  bool stops_ = false;
  std::optional<Reading> reading_;
  std::thread thread_;  // last: the other members exist when the thread starts
};

}  // namespace anchor::server
