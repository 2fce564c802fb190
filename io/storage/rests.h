#pragma once

#include <atomic>
#include <chrono>
#include <thread>

namespace anchor::io {

// Slows down long work on other threads while the log or the clients need the disk and the
// processors. On an idle server, that work runs at full speed.
class Rests {
 public:
  using Clock = std::chrono::steady_clock;

  // How long a rest is, as a percentage of the work before it. Work that holds on to memory or disk
  // space takes short ones.
  static constexpr int kShort = 25;
  static constexpr int kLong = 300;

  // Call these two on the loop's thread. Work soon after either may delay the next request.
  void note_answer() { busy_until_.store(Clock::now() + kAfterwards, std::memory_order_relaxed); }
  void set_writing(bool writing) {
    if (writing == writing_.load(std::memory_order_relaxed)) return;
    if (!writing) note_answer();
    writing_.store(writing, std::memory_order_relaxed);
  }

  // Returns the rest after a step of long work; zero if the server was idle during that step. Steps
  // are short, so the sum of the rests follows the share of the time for which the server is busy.
  Clock::duration after(Clock::time_point began, Clock::time_point ended, int percent) const {
    const bool busy = writing_.load(std::memory_order_relaxed) ||
                      busy_until_.load(std::memory_order_relaxed) >= began;
    return busy ? (ended - began) * percent / 100 : Clock::duration();
  }
  void rest_after(Clock::time_point began, int percent) const {
    std::this_thread::sleep_for(after(began, Clock::now(), percent));
  }

 private:
  static constexpr std::chrono::milliseconds kAfterwards{5};

  std::atomic<bool> writing_ = false;
  std::atomic<Clock::time_point> busy_until_{};
};

}  // namespace anchor::io
