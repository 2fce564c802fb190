#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <thread>

namespace anchor::io {

// Slows down long work on other threads while the log or the clients need the disk and the
// processors. On an idle server, that work runs at full speed.
class Rests {
 public:
  using Clock = std::chrono::steady_clock;

  // Call these two on the loop's thread. A write counts for longer, since its sync may wait for
  // the long work.
  void note_answer() { note_busy_until(Clock::now() + std::chrono::milliseconds(25)); }
  void note_write() { note_busy_until(Clock::now() + std::chrono::milliseconds(200)); }

  // Returns the rest after a step of long work; zero if the server was idle during that step.
  Clock::duration after(Clock::time_point began, Clock::time_point ended) const {
    constexpr int kRestPerWork = 3;
    if (busy_until_.load(std::memory_order_relaxed) < began) return {};
    return kRestPerWork * (ended - began);
  }
  void rest_after(Clock::time_point began) const {
    std::this_thread::sleep_for(after(began, Clock::now()));
  }

 private:
  void note_busy_until(Clock::time_point end) {
    busy_until_.store(std::max(busy_until_.load(std::memory_order_relaxed), end),
                      std::memory_order_relaxed);
  }

  std::atomic<Clock::time_point> busy_until_{};
};

}  // namespace anchor::io
