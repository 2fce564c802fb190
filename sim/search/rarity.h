#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "sim/search/facts.h"

namespace anchor::sim {

// Counts how often each situation was met. A situation is one, two or three facts of the same step.
//
// Processes may share an object in shared memory. A count that they lose in a race only makes a
// situation look a little rarer.
class Rarity {
 public:
  // How rare the situations of a step were. Each is 1 for a single new situation.
  struct Novelty {
    // For sharing out time. It falls slowly, so that time also goes where situations are scarce.
    double yield = 0;
    // For choosing a step. It falls fast, so that one new situation outweighs many familiar ones.
    double surprise = 0;
  };

  // Counts all situations of these facts.
  Novelty meet(const Facts& facts);
  // Returns the number of different situations so far.
  std::uint64_t situations() const { return situations_; }

 private:
  // The ways to choose three facts, of which some may be the same.
  static constexpr std::size_t kSituations = kFactCount * (kFactCount + 1) * (kFactCount + 2) / 6;

  std::atomic<std::uint64_t> situations_;
  std::array<std::atomic<std::uint8_t>, kSituations> counts_;
};

}  // namespace anchor::sim
