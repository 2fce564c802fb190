#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "core/base/time.h"

namespace anchor::io {

// The maximum and the p99 of any number of durations, in constant space.
class PeriodDurations {
 public:
  void add(Duration duration) {
    const auto us = static_cast<std::uint32_t>(std::clamp<Duration>(duration, {}, 3600s).count());
    const auto shift = static_cast<std::size_t>(std::bit_width(us / (2 * kSteps)));
    ++counts_[shift * kSteps + (us >> shift)];
    ++count_;
    longest_ = std::max(longest_, duration);
  }

  std::uint64_t count() const { return count_; }
  Duration longest() const { return longest_; }
  // The result is at most an eighth too high.
  Duration p99() const {
    std::size_t bucket = 0;
    for (std::uint64_t seen = counts_[0]; seen < count_ - count_ / 100;) seen += counts_[++bucket];
    const std::size_t shift = std::max<std::size_t>(bucket / kSteps, 1) - 1;
    return std::min(longest_, Duration(((bucket - shift * kSteps + 1) << shift) - 1));
  }

 private:
  static constexpr std::size_t kSteps = 8;  // buckets for each doubling

  std::array<std::uint32_t, 30 * kSteps> counts_{};
  std::uint64_t count_ = 0;
  Duration longest_{};
};

}  // namespace anchor::io
