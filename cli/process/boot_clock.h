#pragma once

#include <chrono>

#include "cli/process/descriptor.h"

namespace anchor::cli {

// Measures the time since the machine booted, including the time it was suspended.
// std::chrono::steady_clock stops during suspension, but leases continue to expire.
struct BootClock {
  using duration = std::chrono::nanoseconds;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<BootClock>;
  static constexpr bool is_steady = true;

  static time_point now();
};

// A timer of the boot clock, for poll(2). If its time passes while the machine is suspended, the
// timer becomes readable when the machine wakes up.
class BootTimer {
 public:
  BootTimer();

  // Makes the timer readable from `time` on. Replaces an earlier time.
  void set(BootClock::time_point time);
  // Negative if the process has too many open files; set() must not be called then.
  int descriptor() const { return descriptor_.number(); }

 private:
  Descriptor descriptor_;
};

}  // namespace anchor::cli
