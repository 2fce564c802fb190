#include "core/raft/upkeep/measurements.h"

#include <algorithm>

namespace anchor::raft {

const Measurements::Link* Measurements::link(const ServerId& id) const {
  const auto found = links_.find(id);
  return found == links_.end() ? nullptr : &found->second;
}

void Measurements::add_round_trip(const ServerId& id, Duration sample, Instant now) {
  Link& link = links_[id];
  link.round_trip.add(sample, now);
  link.shortest_round_trip = std::min(link.shortest_round_trip.value_or(sample), sample);
}

void Measurements::add_fitness(const ServerId& id, const Fitness& fitness, Instant now) {
  Link& link = links_[id];
  link.fitness = fitness;
  link.answered = now;
  link.unanswered_pings = 0;
}

bool Measurements::is_silent(const ServerId& id) const {
  const Link* known = link(id);
  return known != nullptr && known->unanswered_pings >= 4;
}

const Fitness* Measurements::fitness(const ServerId& id, Instant now) const {
  constexpr Duration kFresh = 4s;
  const Link* known = link(id);
  return known != nullptr && known->fitness && now - known->answered < kFresh ? &*known->fitness
                                                                              : nullptr;
}

void Measurements::keep_only(const Configuration& members) {
  std::erase_if(links_, [&](const auto& each) { return members.find(each.first) == nullptr; });
}

void Measurements::note_pings(Instant now, Duration pause) {
  std::shift_left(lags_.begin(), lags_.end(), 1);
  lags_.back() = now - ping_due_.value_or(now);
  pinged_ = now;
  ping_due_ = now + pause;
}

Duration Measurements::lag() const {
  auto sorted = lags_;
  std::ranges::sort(sorted);
  return sorted[sorted.size() / 2];
}

void Measurements::note_election(Instant now) {
  constexpr std::size_t kMost = 1000;
  elections_.push_back(now);
  if (elections_.size() > kMost) elections_.pop_front();
}

std::size_t Measurements::elections_since(Instant time) const {
  return static_cast<std::size_t>(elections_.end() - std::ranges::lower_bound(elections_, time));
}

}  // namespace anchor::raft
