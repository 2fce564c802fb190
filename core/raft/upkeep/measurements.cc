#include "core/raft/upkeep/measurements.h"

#include <algorithm>

namespace anchor::raft {
namespace {

// Pings are sent about once a second, and some are lost with a connection. So a peer is silent only
// after several, and its last answer counts for about as long.
constexpr std::uint64_t kPingsUntilSilent = 4;
constexpr Duration kFitnessCounts = 4s;
// Bounds the memory of a server whose elections never end.
constexpr std::size_t kMostElections = 1000;

}  // namespace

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
  return known != nullptr && known->unanswered_pings >= kPingsUntilSilent;
}

const Fitness* Measurements::fitness(const ServerId& id, Instant now) const {
  const Link* known = link(id);
  return known != nullptr && known->fitness && now - known->answered < kFitnessCounts
             ? &*known->fitness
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
  elections_.push_back(now);
  if (elections_.size() > kMostElections) elections_.pop_front();
}

std::size_t Measurements::elections_since(Instant time) const {
  return static_cast<std::size_t>(elections_.end() - std::ranges::lower_bound(elections_, time));
}

}  // namespace anchor::raft
