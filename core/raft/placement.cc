#include "core/raft/placement.h"

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "core/raft/transfer.h"
#include "core/raft/waits.h"

namespace anchor::raft {
namespace {

const Fitness* fitness_of(const State& state, const Progress& progress) {
  return state.measurements.fitness(progress.peer.id, state.now);
}

// Returns whether the voter that says this could lead as well as this server would without load.
bool is_fit(const State& state, const Progress& progress, const Fitness& fitness) {
  if (progress.short_of_disk || progress.short_of_memory) return false;
  const Duration slow_sync =
      std::max(state.options.election_timeout / 3, 2 * state.writes.sync_time().peak(state.now));
  return !fitness.rests && fitness.lag < Measurements::kStarvedLag &&
         fitness.sync_time < slow_sync && fitness.distance < Fitness::kLongest;
}

// Returns the best of the prepared voters that `qualifies`; null if there is none. A voter that
// says nothing about itself, as an older version, counts as fit.
template <typename Qualifies>
const Progress* best_of(const State& state, const Leader& leader, const Qualifies& qualifies) {
  const auto rank = [&](const Progress& progress) {
    constexpr Duration kSameDistance = 10ms;
    const Fitness* said = fitness_of(state, progress);
    const Fitness fitness = said != nullptr ? *said : Fitness();
    return std::tuple(is_fit(state, progress, fitness), fitness.priority,
                      -(fitness.distance / kSameDistance), progress.match);
  };
  const Progress* best = nullptr;
  for (const auto& [id, progress] : leader.followers) {
    if (!std::ranges::binary_search(state.configuration().voters, id)) continue;
    if (!qualifies(progress) || !is_prepared(state, leader, progress)) continue;
    if (best == nullptr || rank(progress) > rank(*best)) best = &progress;
  }
  return best;
}

// --- A stalled disk -----------------------------------------------------------------------------

// Returns whether the follower has stored an entry since this leader's disk has stalled, and has
// lately needed much less time for that. An idle follower may have an equally slow disk.
bool stores_faster(const State& state, const Progress& progress, Instant stalled_since) {
  const Duration time =
      std::max(progress.acknowledging.last_sample(), progress.acknowledging.peak(state.now));
  return progress.acknowledged_sent >= stalled_since && 4 * time < state.now - stalled_since;
}

// Requires: this leader's disk is stalled.
const Progress* successor_with_faster_disk(const State& state, const Leader& leader) {
  // A disk that takes this long is not just slow, so any working one is better.
  constexpr Duration kHung = 10s;
  const Instant since = *state.writes.oldest_began();
  const auto faster = [&](const Progress& each) { return stores_faster(state, each, since); };
  if (state.now - since >= kHung) return best_of(state, leader, faster);
  const auto fast = [&](const ServerId& id) {
    const Progress* progress = leader.follower(id);
    return progress != nullptr && faster(*progress);
  };
  if (!is_quorum(state.configuration(), fast)) return nullptr;
  return best_of(state, leader, [&](const Progress& each) {
    const Fitness* fitness = fitness_of(state, each);
    return faster(each) && (fitness == nullptr || !fitness->rests);
  });
}

// --- A better server ----------------------------------------------------------------------------

// Returns how much of the round trip may be a queue of this leader's own messages.
Duration own_queue(const Progress& progress, Duration round_trip) {
  constexpr std::uint64_t kSlowLinkBytesPerMillisecond = 1000;
  constexpr Duration kUsualQueue = 150ms;
  constexpr Duration kLongestDistance = 400ms;
  const Duration queue =
      std::chrono::milliseconds(progress.bytes_in_flight() / kSlowLinkBytesPerMillisecond);
  // A full link also holds entries back in the sender, so they take longer than heartbeats.
  const bool may_be_full =
      round_trip > kLongestDistance || progress.acknowledging.current() > round_trip * 5 / 4;
  return may_be_full ? queue : std::min(queue, kUsualQueue);
}

// Returns this leader's round trip to a quorum, without what its own messages may add: they would
// delay any other leader too.
Duration own_distance(const State& state, const Leader& leader) {
  return -quorum_value(state.configuration(), [&](const ServerId& id) {
    const Progress* progress = leader.follower(id);
    const Measurements::Link* link = state.measurements.link(id);
    if (progress == nullptr || link == nullptr) return Duration();
    if (!progress->answers(state.now)) return -Fitness::kLongest;
    const Duration round_trip = link->round_trip.current();
    return -std::max(link->shortest_round_trip.value_or(Duration()),
                     round_trip - own_queue(*progress, round_trip));
  });
}

struct Advantage {
  std::string reason;
  Transfer::Cause cause;
};

// Returns why the fit voter with this id should lead; nullopt if it is not clearly better.
std::optional<Advantage> advantage_of(const State& state, const Leader& leader,
                                      const ServerId& id) {
  const Options& options = state.options;
  const Fitness& other = *state.measurements.fitness(id, state.now);
  const Duration lag = state.measurements.lag();
  if (options.moves_for_speed && lag >= Measurements::kStarvedLag && lag > 3 * other.lag)
    return Advantage{"this process is short of processor time", Transfer::Cause::kUnfit};
  if (other.priority > options.leader_priority)
    return Advantage{id.name() + " has a higher --leader-priority", Transfer::Cause::kOther};
  if (!options.moves_for_speed || other.priority < options.leader_priority) return std::nullopt;
  if (own_distance(state, leader) <= 2 * other.distance + 20ms) return std::nullopt;
  return Advantage{id.name() + " is much nearer to a quorum", Transfer::Cause::kUnfit};
}

}  // namespace

bool is_prepared(const State& state, const Leader& leader, const Progress& progress) {
  if (progress.snapshot_wanted > Index() || progress.being_repaired) return false;
  const auto* replicating = std::get_if<Replicate>(&progress.state);
  if (replicating == nullptr || !progress.heard_within(progress.timeout / 2, state.now))
    return false;
  return replicating->in_flight.empty() ||
         state.now - replicating->in_flight.front().sent <
             progress.timeout / 2 + 2 * commit_time(state, leader);
}

const Progress* best_successor(const State& state, const Leader& leader) {
  return best_of(state, leader, [](const Progress& /*progress*/) { return true; });
}

void hand_over_if_unfit(State& state, Leader& leader) {
  if (leader.transfer || state.now < leader.next_transfer_attempt) return;
  const bool wrong = state.needs_snapshot();
  const bool stalled = !wrong && !leader.refused_as_outdated && state.disk_stalls();
  if (!wrong && !leader.refused_as_outdated && !stalled) return;
  const Progress* successor =
      stalled ? successor_with_faster_disk(state, leader) : best_successor(state, leader);
  if (successor == nullptr) return;
  start_transfer(state, leader, *successor,
                 stalled ? Transfer::Cause::kUnfit : Transfer::Cause::kOther,
                 stalled ? "this server's disk is stalled"
                 : wrong ? "this server's data differs from the majority's"
                         : "a member refuses this server's process as outdated");
  leader.next_transfer_attempt = leader.transfer->deadline + 3 * state.timeout;
  if (std::exchange(leader.refused_as_outdated, false)) state.trust.mark_yielded();
}

void hand_over_if_outdone(State& state, Leader& leader) {
  constexpr int kPatience = 20;
  if (leader.transfer || state.now < leader.stays_until) return;
  const Progress* rival = best_of(state, leader, [&](const Progress& each) {
    const Fitness* fitness = fitness_of(state, each);
    return fitness != nullptr && is_fit(state, each, *fitness);
  });
  const auto advantage =
      rival != nullptr ? advantage_of(state, leader, rival->peer.id) : std::nullopt;
  leader.outdone = advantage ? leader.outdone + 1 : std::max(leader.outdone - 1, 0);
  if (leader.outdone < kPatience) return;
  // Writes wait during a transfer, so attempts that fail become rare.
  constexpr int kMostDoublings = 8;
  leader.outdone = 0;
  leader.stays_until = state.now + 30s * (1 << std::min(leader.moves_tried++, kMostDoublings));
  start_transfer(state, leader, *rival, advantage->cause, advantage->reason);
}

}  // namespace anchor::raft
