#pragma once

#include <cstddef>
#include <vector>

namespace anchor::sim {

// Shares the time of a search among profiles. Each gets a minimum, since a bug may hide where no
// fact shows a difference. The rest goes to the profile whose recent runs have yielded most for
// their time. Yields fall as situations become familiar, so the favourite changes.
class TimeShares {
 public:
  // The part of the time that is shared equally.
  static constexpr double kEqualPart = 0.4;

  // Requires: there is at least one profile.
  explicit TimeShares(std::size_t profiles) : accounts_(profiles) {}

  // Returns the number of the profile to run next.
  std::size_t next() const;
  // Records a run of this profile, with its Rarity::Novelty::yield. Requires: seconds > 0.
  void ran(std::size_t profile, double seconds, double yield);

 private:
  struct Account {
    double seconds = 0;
    // Sums in which older runs count less.
    double recent_seconds = 0;
    double recent_yield = 0;
  };

  std::vector<Account> accounts_;
  double seconds_ = 0;
};

}  // namespace anchor::sim
