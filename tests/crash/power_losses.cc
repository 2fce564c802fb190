#include "tests/crash/power_losses.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

namespace anchor::crash {
namespace {

// Unlike std::shuffle, gives the same order with every standard library.
template <typename Element>
void shuffle(std::vector<Element>& elements, Random& random) {
  for (std::size_t i = elements.size(); i > 1; --i)
    std::swap(elements[i - 1], elements[random.below(i)]);
}

}  // namespace

PowerLosses::PowerLosses(const Recording& recording, std::uint64_t seed) {
  const std::vector<Event>& events = recording.events();
  std::map<std::pair<std::string, std::string>, std::vector<PowerLoss>> groups;
  for (std::size_t moment = 0; moment <= events.size(); ++moment) {
    const std::string site = moment < events.size() ? events[moment].site : "the end";
    if (site.empty()) continue;
    auto& group = groups[{recording.phase_at(moment), site}];
    for (std::size_t loss = 0; loss < kLossNames.size(); ++loss)
      group.push_back({moment, static_cast<Loss>(loss)});
  }
  Random random(seed);
  for (auto& [key, group] : groups) {
    shuffle(group, random);
    total_ += group.size();
    groups_.push_back(std::move(group));
  }
  shuffle(groups_, random);
}

std::vector<PowerLoss> PowerLosses::next_round(std::size_t max_count) {
  std::vector<PowerLoss> round;
  for (auto& group : groups_) {
    if (group.empty() || round.size() == max_count) continue;
    round.push_back(group.back());
    group.pop_back();
  }
  std::ranges::sort(round);
  return round;
}

}  // namespace anchor::crash
