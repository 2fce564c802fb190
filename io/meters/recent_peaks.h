#pragma once

#include <algorithm>
#include <chrono>
#include <vector>

#include "core/base/time.h"

namespace anchor::io {

// Returns a time of the steady clock, by which disks and links are timed.
inline Instant steady_instant(
    std::chrono::steady_clock::time_point time = std::chrono::steady_clock::now()) {
  return Instant(std::chrono::duration_cast<Duration>(time.time_since_epoch()));
}

// Finds the longest operation that has ended since any moment of the last minute. It keeps only
// those that no later one has exceeded, which are few.
class RecentPeaks {
 public:
  struct Peak {
    Instant ended{};
    Duration took{};
  };

  // Requires: `ended` does not go back.
  void add(Instant ended, Duration took) {
    while (!peaks_.empty() && peaks_.back().took <= took) peaks_.pop_back();
    if (!peaks_.empty()) {
      if (ended - peaks_.back().ended < kPrecision) return;
      if (ended - peaks_.front().ended > 60s) peaks_.erase(peaks_.begin());
    }
    peaks_.push_back({ended, took});
  }

  // Returns a peak of length zero if nothing has ended.
  Peak since(Instant time) const {
    const auto found = std::ranges::lower_bound(peaks_, time - kPrecision, {}, &Peak::ended);
    return found != peaks_.end() ? *found : Peak{time, {}};
  }

 private:
  static constexpr Duration kPrecision = 2ms;

  std::vector<Peak> peaks_;  // ascending by end, and descending by length
};

}  // namespace anchor::io
