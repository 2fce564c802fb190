#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "core/base/time.h"

namespace anchor::io {

// A histogram of all durations that were added.
class DurationHistogram {
 public:
  // Upper bounds of the buckets: from less than a step of the replica to more than a client waits.
  static constexpr auto kBounds =
      std::to_array<Duration>({10us, 25us, 50us, 100us, 250us, 500us, 1ms, 2500us, 5ms, 10ms, 25ms,
                               50ms, 100ms, 250ms, 500ms, 1s, 2500ms, 5s, 10s});

  void add(Duration duration) {
    const auto bound = std::ranges::lower_bound(kBounds, duration);
    ++counts_[static_cast<std::size_t>(bound - kBounds.begin())];
    sum_ += duration;
  }

  // Returns the number of durations in each bucket: above the previous bound, up to this one. The
  // last bucket has those above all bounds.
  const std::array<std::uint64_t, kBounds.size() + 1>& counts() const { return counts_; }
  Duration sum() const { return sum_; }

 private:
  std::array<std::uint64_t, kBounds.size() + 1> counts_{};
  Duration sum_{};
};

}  // namespace anchor::io
