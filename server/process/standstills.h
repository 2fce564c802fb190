#pragma once

#include <algorithm>
#include <deque>

#include "core/base/time.h"

namespace anchor::server {

// Remembers when the event loop did not turn in the last minute, from the lateness of a timer.
class Standstills {
 public:
  static constexpr Duration kTick = 100ms;

  explicit Standstills(Instant now) : ticked_(now), due_(now + kTick) {}

  // Call from a timer with the interval kTick, whose next call is due after `next`.
  void tick(Instant now, Duration next = kTick) {
    if (now - due_ >= 10ms) past_.push_back({ticked_, due_, now});
    while (!past_.empty() && now - past_.front().ended > 60s) past_.pop_front();
    ticked_ = now;
    due_ = now + next;
  }

  // Returns the longest one that has ended since `from`. Both functions count a tick that is
  // overdue, because the loop may handle its input before its timers.
  Duration longest(Instant from, Instant now) const {
    Duration most = std::max(now - due_, Duration());
    for (auto each = past_.rbegin(); each != past_.rend() && each->ended >= from; ++each)
      most = std::max(most, each->ended - each->due);
    return most;
  }
  // Returns for how much of this time the loop has probably turned.
  Duration running(Instant from, Instant until) const {
    Duration left = until - from - Gap{ticked_, due_, until}.within(from, until);
    for (auto each = past_.rbegin(); each != past_.rend() && each->ended >= from; ++each)
      left -= each->within(from, until);
    return std::max(left, Duration());
  }

 private:
  struct Gap {
    Instant ticked;  // the tick before
    Instant due;
    Instant ended;

    // A standstill begins before the timer is due, but after the tick before.
    Duration within(Instant from, Instant until) const {
      const Instant began = due - std::clamp(ended - due, Duration(), due - ticked);
      return std::max(std::min(ended, until) - std::max(began, from), Duration());
    }
  };

  Instant ticked_;
  Instant due_;
  std::deque<Gap> past_;
};

}  // namespace anchor::server
