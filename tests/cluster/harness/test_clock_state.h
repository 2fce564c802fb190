#pragma once

#include <sys/types.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace anchor::cluster {

// Memory shared by a test (test_clock.h) and the library in its servers (test_clock_preload.cc).
// Times are in nanoseconds. tests/incidents/testbed.py writes the fields in this order.
struct TestClockState {
  // Returns the clock's time, given that of the machine's CLOCK_MONOTONIC.
  std::int64_t read(std::int64_t real) {
    // The test writes the offset first, so a new limit is never seen with an old offset.
    const std::int64_t limit = slow_after;
    const std::int64_t running = real + offset;
    const std::int64_t time = running <= limit ? running : limit + (running - limit) / kSlowdown;
    std::int64_t seen = latest;
    while (seen < time && !latest.compare_exchange_weak(seen, time)) {
    }
    return std::max(seen, time);
  }

  void add_symbolizer(pid_t process) {
    symbolizers[symbolizer_count++ % symbolizers.size()] = process;
  }

  // The clock never stops, because a thread may work until a certain time.
  static constexpr std::int64_t kSlowdown = 20;

  std::atomic<std::int64_t> offset = 0;
  std::atomic<std::int64_t> slow_after = INT64_MAX;
  // The highest time that any process has read. It keeps the clock from going back.
  std::atomic<std::int64_t> latest = 0;
  // The time of day in seconds; zero: the machine's.
  std::atomic<std::int64_t> date = 0;
  // Seconds that are added to the machine's time of day.
  std::atomic<std::int64_t> date_shift = 0;
  // The newest processes that ThreadSanitizer has started to name the functions of a report, even
  // of a suppressed one. A server waits about a second for that, so their work holds the clock up.
  std::array<std::atomic<pid_t>, 16> symbolizers{};
  std::atomic<std::size_t> symbolizer_count = 0;
};

}  // namespace anchor::cluster
