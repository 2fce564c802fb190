#include "core/replica/policy/placement.h"

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "core/raft/heartbeats.h"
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
    const Fitness fitness =
        said != nullptr ? *said : Fitness{.unreached = own_fitness(state).unreached};
    // Writes wait while the successor catches up, so one that is still being sent old entries
    // ranks low, whatever its priority and distance.
    const bool keeps_up = progress.next > state.commit_index;
    return std::tuple(is_fit(state, progress, fitness), keeps_up, -std::int64_t{fitness.unreached},
                      fitness.priority, -(fitness.distance / kSameDistance), progress.match);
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
  if (state.now - since < state.writes.replacing_time(state.now)) return nullptr;
  const auto faster = [&](const Progress& each) { return stores_faster(state, each, since); };
  if (state.now - since >= kHung) return best_of(state, leader, faster);
  // This disk was as slow when the server won its election, so the others may be no better.
  if (state.now - since < state.writes.hard_state_time(state.now)) return nullptr;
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
Duration possible_queue(const Progress& progress) {
  constexpr std::uint64_t kSlowLinkBytesPerMillisecond = 1000;
  return std::chrono::milliseconds(progress.bytes_in_flight() / kSlowLinkBytesPerMillisecond);
}

// A full link also holds entries back in the sender, so they take longer than heartbeats and syncs
// explain.
bool seems_full(const State& state, const Progress& progress, Duration round_trip) {
  constexpr Duration kLongestDistance = 400ms;
  const Fitness* fitness = fitness_of(state, progress);
  const Duration syncs = fitness != nullptr ? 2 * fitness->sync_time : Duration();
  return round_trip > kLongestDistance ||
         progress.acknowledging.current() > round_trip * 5 / 4 + syncs;
}

enum class Queues : std::uint8_t { kBeforeFullLinks, kBeforeAllLinks };

// Returns this leader's round trip to a quorum, without the queues of its own messages that are
// assumed: they would delay any other leader too.
Duration own_distance(const State& state, const Leader& leader, Queues assumed) {
  return quorum_delay(state, [&](const ServerId& id) {
    const Progress* progress = leader.follower(id);
    const Measurements::Link* link = state.measurements.link(id);
    if (progress == nullptr || link == nullptr) return Duration();
    if (!progress->answers(state.now)) return Fitness::kLongest;
    const Duration round_trip = link->round_trip.current();
    if (assumed == Queues::kBeforeFullLinks && !seems_full(state, *progress, round_trip))
      return round_trip;
    return std::max(link->shortest_round_trip.value_or(Duration()),
                    round_trip - possible_queue(*progress));
  });
}

bool is_much_nearer(const Fitness& other, Duration distance) {
  return distance > 2 * other.distance + 20ms;
}

enum class Advantage : std::uint8_t { kPaths, kProcessor, kPriority, kDistance };

// Returns why the fit voter that says this should lead; nullopt if it is not clearly better.
std::optional<Advantage> advantage_of(const State& state, const Leader& leader,
                                      const Fitness& other) {
  const Options& options = state.options;
  // The clients of a follower behind a blocked path cannot write.
  if (state.has_blocked_voter() && other.unreached < own_fitness(state).unreached)
    return Advantage::kPaths;
  const Duration lag = state.measurements.lag();
  // Some timers of a starved process are on time by chance. That must not undo the count so far.
  const Duration starved_lag = Measurements::kStarvedLag / (leader.was_starved ? 2 : 1);
  if (options.moves_for_speed && lag >= starved_lag && lag > 3 * other.lag)
    return Advantage::kProcessor;
  if (other.priority > options.leader_priority) return Advantage::kPriority;
  if (!options.moves_for_speed || other.priority < options.leader_priority) return std::nullopt;
  if (!is_much_nearer(other, own_distance(state, leader, Queues::kBeforeFullLinks)))
    return std::nullopt;
  return Advantage::kDistance;
}

void move_to(State& state, Leader& leader, const Progress& rival, Advantage advantage) {
  const std::string& name = rival.peer.id.name();
  switch (advantage) {
    case Advantage::kPaths:
      return start_transfer(state, leader, rival, Transfer::Cause::kUnfit,
                            "large messages do not get through to all voters");
    case Advantage::kProcessor:
      return start_transfer(state, leader, rival, Transfer::Cause::kUnfit,
                            "this process is short of processor time");
    case Advantage::kPriority:
      return start_transfer(state, leader, rival, Transfer::Cause::kOther,
                            name + " has a higher --leader-priority");
    case Advantage::kDistance:
      return start_transfer(state, leader, rival, Transfer::Cause::kUnfit,
                            name + " is much nearer to a quorum");
  }
}

// Returns the best voter that is fit and clearly better, reaches as many voters as this leader, and
// was not tried lately; null if there is none.
const Progress* best_rival(const State& state, const Leader& leader) {
  const std::uint32_t unreached = own_fitness(state).unreached;
  return best_of(state, leader, [&](const Progress& each) {
    const auto tried = state.tried_successors.find(each.peer.id);
    if (tried != state.tried_successors.end() && state.now < tried->second.until) return false;
    const Fitness* fitness = fitness_of(state, each);
    return fitness != nullptr && is_fit(state, each, *fitness) && fitness->unreached <= unreached &&
           advantage_of(state, leader, *fitness).has_value();
  });
}

// Writes wait during a move. So moves that fail, or whose target then crashes, become rare.
void note_tried(State& state, const ServerId& id) {
  constexpr Rest kPauses{.first = 30s, .memory = std::chrono::hours(1)};
  std::erase_if(state.tried_successors,
                [&](const auto& each) { return !state.configuration().is_voter(each.first); });
  state.tried_successors.try_emplace(id, kPauses).first->second.begin(state.now);
}

}  // namespace

bool is_prepared(const State& state, const Leader& leader, const Progress& progress) {
  if (progress.awaits_snapshot() || progress.being_repaired) return false;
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
  const auto yield_to = [&](const Progress* successor, Transfer::Cause cause, const char* reason) {
    if (successor != nullptr) start_transfer(state, leader, *successor, cause, reason);
  };
  if (state.needs_snapshot()) {
    yield_to(best_successor(state, leader), Transfer::Cause::kOther,
             state.state_is_dropped() ? "this server is waiting for a snapshot"
                                      : "this server's data differs from the majority's");
  } else if (leader.refused_as_outdated) {
    yield_to(best_successor(state, leader), Transfer::Cause::kOther,
             "a member refuses this server's process as outdated");
  } else if (state.disk_stalls()) {
    yield_to(successor_with_faster_disk(state, leader), Transfer::Cause::kUnfit,
             "this server's disk is stalled");
  }
  if (!leader.transfer) return;
  leader.next_transfer_attempt = leader.transfer->deadline + 3 * state.timeout;
  if (std::exchange(leader.refused_as_outdated, false)) state.trust.mark_yielded();
}

void hand_over_if_outdone(State& state, Leader& leader) {
  constexpr int kPatience = 20;
  if (leader.transfer || state.now < leader.stays_until) return;
  const Progress* rival = best_rival(state, leader);
  const Fitness* fitness = rival != nullptr ? fitness_of(state, *rival) : nullptr;
  const auto advantage = fitness != nullptr ? advantage_of(state, leader, *fitness) : std::nullopt;
  leader.outdone = std::clamp(leader.outdone + (advantage ? 1 : -1), 0, kPatience);
  leader.was_starved =
      leader.outdone > 0 && (leader.was_starved || advantage == Advantage::kProcessor);
  if (leader.outdone <= 1) leader.distance_in_doubt = false;
  if (advantage == Advantage::kDistance &&
      !is_much_nearer(*fitness, own_distance(state, leader, Queues::kBeforeAllLinks)))
    leader.distance_in_doubt = true;
  if (!advantage || leader.outdone < kPatience) return;
  if (advantage == Advantage::kPaths && !state.has_blocked_voter(BlockedPaths::kFresh)) return;
  leader.outdone = 0;
  leader.was_starved = false;
  note_tried(state, rival->peer.id);
  if (advantage != Advantage::kDistance || !leader.distance_in_doubt)
    return move_to(state, leader, *rival, *advantage);
  leader.transfer =
      Transfer{.target = rival->peer.id,
               .deadline = state.now + std::min(2 * (rival->timeout + commit_time(state, leader)),
                                                kLongestTimeout),
               .is_trial = true};
}

void advance_trial(State& state, Leader& leader) {
  // The last answers release clients, whose next writes are forwarded over the same links.
  constexpr Duration kSettling = 100ms;
  Transfer& trial = *leader.transfer;
  const Progress* rival = leader.follower(trial.target);
  const Fitness* fitness = rival != nullptr ? fitness_of(state, *rival) : nullptr;
  if (fitness == nullptr || state.now >= trial.deadline) return leader.transfer.reset();
  if (!trial.drained && state.commit_index == state.log.last().index) trial.drained = state.now;
  const Instant answered_round = quorum_value(state.configuration(), [&](const ServerId& id) {
    return id == state.self.id ? state.now : leader.followers.at(id).led_at;
  });
  if (!trial.drained || answered_round < *trial.drained + kSettling) return;
  leader.transfer.reset();
  if (is_much_nearer(*fitness, state.now - answered_round))
    move_to(state, leader, *rival, Advantage::kDistance);
}

void note_deposed(State& state) {
  const std::optional<Instant> before = std::exchange(state.deposed, state.now);
  if (state.options.leader_priority > 0 && before &&
      state.now - *before < state.rest.next(state.now))
    state.rest.begin(state.now);
}

}  // namespace anchor::raft
