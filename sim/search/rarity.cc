#include "sim/search/rarity.h"

#include <vector>

namespace anchor::sim {

Rarity::Novelty Rarity::meet(const Facts& facts) {
  std::vector<std::size_t> present;
  for (std::size_t fact = 0; fact < kFactCount; ++fact) {
    if (facts[fact]) present.push_back(fact);
  }
  Novelty novelty;
  // Numbers the sorted triples without gaps (the combinatorial number system).
  const auto count = [&](std::size_t low, std::size_t middle, std::size_t high) {
    auto& counter = counts_[high * (high + 1) * (high + 2) / 6 + middle * (middle + 1) / 2 + low];
    const std::uint8_t before = counter.load(std::memory_order_relaxed);
    const double weight = 1.0 / (1 + before);
    novelty.surprise += weight * weight;
    if (before == UINT8_MAX) return;
    novelty.yield += weight;
    counter.store(static_cast<std::uint8_t>(before + 1), std::memory_order_relaxed);
    if (before == 0) ++situations_;
  };
  for (std::size_t high = 0; high < present.size(); ++high) {
    count(present[high], present[high], present[high]);
    for (std::size_t middle = 0; middle < high; ++middle) {
      for (std::size_t low = 0; low <= middle; ++low)
        count(present[low], present[middle], present[high]);
    }
  }
  return novelty;
}

}  // namespace anchor::sim
