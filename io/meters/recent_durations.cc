#include "io/meters/recent_durations.h"

#include <algorithm>

namespace anchor::io {

Duration RecentDurations::quantile(std::size_t percent) const {
  const std::size_t size = std::min<std::uint64_t>(count_, kRecentCount);
  if (size == 0) return {};
  auto sorted = recent_;
  const auto wanted = sorted.begin() + static_cast<std::ptrdiff_t>((size - 1) * percent / 100);
  std::nth_element(sorted.begin(), wanted, sorted.begin() + static_cast<std::ptrdiff_t>(size));
  return *wanted;
}

}  // namespace anchor::io
