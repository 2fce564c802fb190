#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/base/time.h"

namespace anchor::io {

// Quantiles of the last thousand durations that were added.
class RecentDurations {
 public:
  void add(Duration duration) { recent_[count_++ % kRecentCount] = duration; }

  // Returns how many durations were ever added.
  std::uint64_t count() const { return count_; }
  // Zero if none was added.
  Duration p50() const { return quantile(50); }
  Duration p99() const { return quantile(99); }

 private:
  Duration quantile(std::size_t percent) const;

  static constexpr std::size_t kRecentCount = 1000;
  std::array<Duration, kRecentCount> recent_{};  // a ring
  std::uint64_t count_ = 0;
};

}  // namespace anchor::io
