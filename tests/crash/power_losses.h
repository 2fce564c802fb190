#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/random.h"
#include "tests/crash/disk_model.h"
#include "tests/crash/recording.h"

namespace anchor::crash {

// All servers lose power at once.
struct PowerLoss {
  std::size_t moment = 0;
  Loss loss = Loss::kAll;

  auto operator<=>(const PowerLoss&) const = default;
};

// Chooses the power losses to try in a recording.
//
// Only the moments just before the end of a sync are needed, and the last one. Between two of them
// nothing becomes durable, so the later moment allows every image of an earlier one, and more has
// been promised by then.
class PowerLosses {
 public:
  PowerLosses(const Recording& recording, std::uint64_t seed);

  // Returns power losses that were not returned before, in the order of time; none if all were. A
  // round has one for each site of a sync in each phase, so rare operations are not outnumbered.
  // If that is more than `max_count`, the round has a random part of them.
  std::vector<PowerLoss> next_round(std::size_t max_count = SIZE_MAX);
  // The number of all moments, times the kinds of loss.
  std::size_t total() const { return total_; }

 private:
  std::vector<std::vector<PowerLoss>> groups_;
  std::size_t total_ = 0;
};

}  // namespace anchor::crash
