#include "cli/process/boot_clock.h"

#include <sys/timerfd.h>

#include <algorithm>
#include <ctime>

#include "core/base/assert.h"

namespace anchor::cli {

BootClock::time_point BootClock::now() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return time_point(std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec));
}

BootTimer::BootTimer() : descriptor_(::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC)) {}

void BootTimer::set(BootClock::time_point time) {
  // A time of zero would disarm the timer.
  const auto since_boot = std::max(time.time_since_epoch(), BootClock::duration(1));
  const auto seconds = std::chrono::floor<std::chrono::seconds>(since_boot);
  const itimerspec at{
      .it_interval = {},
      .it_value = {.tv_sec = seconds.count(), .tv_nsec = (since_boot - seconds).count()}};
  const int set = ::timerfd_settime(descriptor_.number(), TFD_TIMER_ABSTIME, &at, nullptr);
  ANCHOR_ASSERT(set == 0);
}

}  // namespace anchor::cli
