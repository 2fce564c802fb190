#include "sim/search/time_shares.h"

#include <algorithm>
#include <cmath>

namespace anchor::sim {

std::size_t TimeShares::next() const {
  // A profile with facts of its own would otherwise stay the favourite for most of a search.
  constexpr double kMostAverages = 4;
  const double average = seconds_ / static_cast<double>(accounts_.size());
  auto chosen = std::ranges::min_element(accounts_, {}, &Account::seconds);
  if (chosen->seconds > kEqualPart * average) {
    chosen = std::ranges::max_element(accounts_, {}, [&](const Account& account) {
      return account.seconds > kMostAverages * average
                 ? -1
                 : account.recent_yield / account.recent_seconds;
    });
  }
  return static_cast<std::size_t>(chosen - accounts_.begin());
}

void TimeShares::ran(std::size_t profile, double seconds, double yield) {
  // The memory is this part of a profile's time. One run says little, and the first runs of a
  // search find everything new.
  constexpr double kRemembered = 0.25;
  Account& account = accounts_[profile];
  seconds_ += seconds;
  account.seconds += seconds;
  const double kept = std::exp(-seconds / (kRemembered * account.seconds));
  account.recent_seconds = kept * account.recent_seconds + seconds;
  account.recent_yield = kept * account.recent_yield + yield;
}

}  // namespace anchor::sim
