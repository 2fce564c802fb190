#pragma once

#include <algorithm>
#include <utility>

#include "core/base/time.h"

namespace anchor::raft {

// Estimates a delay from samples. Only a delay that two successive samples show counts, so a pause
// of the process changes nothing.
class LastingDelay {
 public:
  static constexpr Duration kMemory = 10s;

  void add(Duration sample, Instant now) {
    sample = std::clamp<Duration>(sample, {}, kLongest);
    const Duration lasting = std::min(sample, std::exchange(sample_, sample));
    if (lasting >= peak(now)) {
      peak_ = lasting;
      peaked_ = now;
    }
    current_ = lasting;
  }

  Duration last_sample() const { return sample_; }
  Duration current() const { return current_; }
  // Returns the highest recent delay. It sinks to the current one within ten seconds.
  Duration peak(Instant now) const {
    const Duration left = kMemory - (now - peaked_);
    if (left <= Duration() || peak_ <= current_) return current_;
    return current_ + (peak_ - current_) * left.count() / kMemory.count();
  }

 private:
  static constexpr Duration kLongest = 60s;

  Duration sample_{};
  Duration current_{};
  Duration peak_{};
  Instant peaked_{};
};

}  // namespace anchor::raft
