#pragma once

#include <cstdint>

#include "core/base/time.h"

namespace anchor::sim {

// When a machine starts, its clock shows a time up to this one.
inline constexpr Duration kLatestClockStart = 3600s;

// Returns the true Unix time at an instant of the world.
inline Duration unix_time_at(Instant now) {
  return 1'800'000'000s + now.time_since_epoch();
}

// A node's monotonic clock. Each clock has its own epoch and runs too fast or too slow. A clock may
// also jump forward, as after a suspend.
class DriftingClock {
 public:
  DriftingClock(Duration offset, std::int32_t drift_ppm)
      : local_origin_(Instant(offset)), drift_ppm_(drift_ppm) {}

  std::int32_t drift_ppm() const { return drift_ppm_; }
  Instant at(Instant now) const {
    const Duration elapsed = now - origin_;
    return local_origin_ + elapsed + drift_of(elapsed);
  }

  // Returns the first instant, from `now` on, at which this clock shows `local` or later.
  Instant when(Instant local, Instant now) const {
    if (at(now) >= local) return now;
    Instant guess = now + (local - at(now)) * 1'000'000 / (1'000'000 + drift_ppm_);
    while (at(guess) < local) guess += Duration(1);
    return guess;
  }

  // Restarts the clock at `offset`, as when the machine restarts.
  void restart(Instant now, Duration offset) {
    local_origin_ = Instant(offset);
    origin_ = now;
  }

  void jump(Instant now, Duration forward) {
    local_origin_ = at(now) + forward;
    origin_ = now;
  }

 private:
  Duration drift_of(Duration elapsed) const { return elapsed * drift_ppm_ / 1'000'000; }

  Instant origin_{};
  Instant local_origin_{};
  std::int32_t drift_ppm_;
};

}  // namespace anchor::sim
