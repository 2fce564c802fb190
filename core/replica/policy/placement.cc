#include "core/replica/policy/placement.h"

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "core/base/assert.h"
#include "core/raft/heartbeats.h"
#include "core/raft/membership.h"
#include "core/raft/transfer.h"
#include "core/raft/waits.h"

namespace anchor {
namespace {

// --- Tuning -------------------------------------------------------------------------------------

// Distances that differ by less are noise, and do not rank successors.
constexpr Duration kSameDistance = 10ms;
// A voter is much nearer if the leader's distance exceeds twice the voter's by this margin.
constexpr Duration kDistanceMargin = 20ms;
static_assert(kDistanceMargin > kSameDistance, "a move must not follow noise");
// Rounds of pings, of about a second, in which a voter must be better. Writes wait during a move,
// so a short disturbance must not cause one.
constexpr int kPatience = 20;
// The pauses between moves to the same voter. Moves that fail, or whose target then crashes, become
// rare.
constexpr raft::Rest kRetryPauses{
    .first = 30s, .longest = Placement::kRests.longest, .memory = std::chrono::hours(1)};
static_assert(kRetryPauses.first < Placement::kRests.first,
              "a failed move is repeated before a successful one may be undone");
// Election timeouts in which an unfit leader takes writes, after a transfer has failed.
constexpr int kTimeoutsBetweenAttempts = 3;
// A disk that takes this long is not just slow, so any working one is better.
constexpr Duration kHungDisk = 10s;
// The slowest link for which a queue of the leader's own messages is assumed.
constexpr std::uint64_t kSlowLinkBytesPerMillisecond = 1000;
// No distance on earth explains a longer round trip, so it shows a queue.
constexpr Duration kLongestDistance = 400ms;
// A measurement ignores this time after the last commit. The last answers release clients, whose
// next writes are forwarded over the same links.
constexpr Duration kSettling = 100ms;
static_assert(kSettling + kLongestDistance < raft::kLongestTimeout,
              "a measurement must be able to end before its deadline");

// --- Successors ---------------------------------------------------------------------------------

const raft::Fitness* fitness_of(const raft::State& state, const raft::Progress& progress) {
  return state.measurements.fitness(progress.peer.id, state.now);
}

// Returns whether the voter that says this could lead as well as this server would without load.
bool is_fit(const raft::State& state, const raft::Progress& progress,
            const raft::Fitness& fitness) {
  if (progress.health.short_of_disk || progress.health.short_of_memory) return false;
  const Duration slow_sync =
      std::max(state.options.election_timeout / 3, 2 * state.writes.sync_time().peak(state.now));
  return !fitness.rests && fitness.lag < raft::Measurements::kStarvedLag &&
         fitness.sync_time < slow_sync && fitness.distance < raft::Fitness::kLongest;
}

// Returns the best of the prepared voters that `qualifies`; null if there is none. A voter that
// has answered no recent ping counts as fit.
template <typename Qualifies>
const raft::Progress* best_of(const raft::State& state, const raft::Leader& leader,
                              const Qualifies& qualifies) {
  const auto rank = [&](const raft::Progress& progress) {
    const raft::Fitness* said = fitness_of(state, progress);
    const raft::Fitness fitness =
        said != nullptr ? *said : raft::Fitness{.unreached = measured_fitness(state).unreached};
    // Writes wait while the successor catches up, so one that is still being sent old entries
    // ranks low, whatever its priority and distance.
    const bool keeps_up = progress.next > state.commit_index;
    return std::tuple(is_fit(state, progress, fitness), keeps_up, -std::int64_t{fitness.unreached},
                      fitness.priority, -(fitness.distance / kSameDistance), progress.match);
  };
  const raft::Progress* best = nullptr;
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
bool stores_faster(const raft::State& state, const raft::Progress& progress,
                   Instant stalled_since) {
  const Duration time = std::max(progress.timing.acknowledging.last_sample(),
                                 progress.timing.acknowledging.peak(state.now));
  return progress.timing.acknowledged_sent >= stalled_since && 4 * time < state.now - stalled_since;
}

// Requires: this leader's disk is stalled.
const raft::Progress* successor_with_faster_disk(const raft::State& state,
                                                 const raft::Leader& leader) {
  ANCHOR_ASSERT(state.disk_stalls());
  const Instant since = *state.writes.oldest_began();
  if (state.now - since < state.writes.replacing_time(state.now)) return nullptr;
  const auto faster = [&](const raft::Progress& each) { return stores_faster(state, each, since); };
  if (state.now - since >= kHungDisk) return best_of(state, leader, faster);
  // This disk was as slow when the server won its election, so the others may be no better.
  if (state.now - since < state.writes.hard_state_time(state.now)) return nullptr;
  const auto fast = [&](const raft::ServerId& id) {
    const raft::Progress* progress = leader.follower(id);
    return progress != nullptr && faster(*progress);
  };
  if (!is_quorum(state.configuration(), fast)) return nullptr;
  return best_of(state, leader, [&](const raft::Progress& each) {
    const raft::Fitness* fitness = fitness_of(state, each);
    return faster(each) && (fitness == nullptr || !fitness->rests);
  });
}

// --- Distance -----------------------------------------------------------------------------------

// Returns how much of the round trip may be a queue of this leader's own messages.
Duration possible_queue(const raft::Progress& progress) {
  return std::chrono::milliseconds(progress.bytes_in_flight() / kSlowLinkBytesPerMillisecond);
}

// A full link also holds entries back in the sender, so they take longer than heartbeats and syncs
// explain.
bool seems_full(const raft::State& state, const raft::Progress& progress, Duration round_trip) {
  const raft::Fitness* fitness = fitness_of(state, progress);
  const Duration syncs = fitness != nullptr ? 2 * fitness->sync_time : Duration();
  return round_trip > kLongestDistance ||
         progress.timing.acknowledging.current() > round_trip * 5 / 4 + syncs;
}

enum class OwnQueues : std::uint8_t { kBeforeFullLinks, kBeforeAllLinks };

// Returns this leader's round trip to a quorum, without the queues of its own messages that are
// assumed: they would delay any other leader too.
Duration own_distance(const raft::State& state, const raft::Leader& leader, OwnQueues assumed) {
  return quorum_delay(state, [&](const raft::ServerId& id) {
    const raft::Progress* progress = leader.follower(id);
    const raft::Measurements::Link* link = state.measurements.link(id);
    if (progress == nullptr || link == nullptr) return Duration();
    if (!progress->answers(state.now)) return raft::Fitness::kLongest;
    const Duration round_trip = link->round_trip.current();
    if (assumed == OwnQueues::kBeforeFullLinks && !seems_full(state, *progress, round_trip))
      return round_trip;
    return std::max(link->shortest_round_trip.value_or(Duration()),
                    round_trip - possible_queue(*progress));
  });
}

bool is_much_nearer(const raft::Fitness& other, Duration distance) {
  return distance > 2 * other.distance + kDistanceMargin;
}

// Returns why an operator's target cannot take over now; nullopt if it can.
std::optional<raft::AdminRefused> refuse_target(const raft::State& state,
                                                const raft::Leader& leader,
                                                const raft::ServerId& target) {
  const auto not_ready = [&](const char* why) {
    return raft::AdminRefused{raft::AdminRefusal::kNotReady, target.name() + why};
  };
  const raft::Progress* to = leader.follower(target);
  if (to == nullptr)
    return raft::AdminRefused{raft::AdminRefusal::kNotFound, "there is no member " + target.name()};
  if (!std::ranges::binary_search(state.configuration().voters, target))
    return not_ready(" is not a voter");
  if (to->awaits_snapshot()) return not_ready(" is waiting for a snapshot");
  if (to->health.being_repaired) return not_ready(" is being repaired");
  if (!is_prepared(state, leader, *to)) return not_ready(" does not answer promptly");
  return std::nullopt;
}

}  // namespace

// --- Moves --------------------------------------------------------------------------------------

const raft::Progress* Placement::best_successor(const raft::Raft& raft) {
  ANCHOR_ASSERT(raft.is_leader());
  return best_of(raft.state(), *raft.leading(),
                 [](const raft::Progress& /*progress*/) { return true; });
}

std::expected<raft::ServerId, raft::AdminRefused> Placement::request_transfer(
    raft::Raft& raft, const std::optional<raft::ServerId>& target, const std::string& reason) {
  ANCHOR_ASSERT(raft.is_leader());
  const raft::Leader& leader = *raft.leading();
  if (leader.hold) end_measuring(raft);
  if (leader.transfer) {
    const raft::ServerId& current = leader.transfer->target;
    if (target == current) carry_out(raft, {current, Cause::kChosen, reason});
    if (!target || *target == current) return current;
    return refused(raft::AdminRefusal::kChangeInProgress,
                   "leadership is being handed over to " + current.name());
  }
  if (!target) {
    const raft::Progress* best = best_successor(raft);
    if (best == nullptr)
      return refused(raft::AdminRefusal::kNotReady, "no other voter answers promptly");
    carry_out(raft, {best->peer.id, Cause::kSentAway, reason});
    return best->peer.id;
  }
  if (*target == raft.state().self.id) {
    term_.stays_until = raft.state().now + kOperatorsChoiceLasts;
    return *target;
  }
  if (auto refusal = refuse_target(raft.state(), leader, *target))
    return std::unexpected(*std::move(refusal));
  carry_out(raft, {*target, Cause::kChosen, reason});
  return *target;
}

void Placement::compare_with_voters(raft::Raft& raft) {
  ANCHOR_ASSERT(raft.is_leader());
  if (raft.paused() || raft.state().now < term_.stays_until) return;
  if (const auto move = move_if_outdone(raft)) carry_out(raft, *move);
}

void Placement::advance(raft::Raft& raft) {
  ANCHOR_ASSERT(raft.is_leader());
  if (raft.transferring()) return;
  const raft::State& state = raft.state();
  if (auto* measuring = std::get_if<Measuring>(&term_.search)) {
    if (const auto move = move_if_measured_far(raft, *measuring)) carry_out(raft, *move);
  } else if (removal_committed(state)) {
    // Without a successor, Raft steps down.
    if (const raft::Progress* best = best_successor(raft))
      carry_out(raft, {best->peer.id, Cause::kSentAway, "no longer a member of the cluster"});
  } else if (const auto move = move_if_unfit(raft)) {
    carry_out(raft, *move);
    term_.next_attempt =
        raft.leading()->transfer->deadline + kTimeoutsBetweenAttempts * state.timeout;
    has_yielded_ |= std::exchange(term_.refused_as_outdated, false);
  }
}

void Placement::carry_out(raft::Raft& raft, const Move& move) {
  term_.cause = move.cause;
  raft.transfer_leadership(move.target, move.cause == Cause::kChosen, move.reason);
}

std::optional<Placement::Move> Placement::move_if_unfit(const raft::Raft& raft) const {
  const raft::State& state = raft.state();
  if (state.now < term_.next_attempt) return std::nullopt;
  const auto yield_to = [](const raft::Progress* successor, Cause cause, const char* reason) {
    return successor != nullptr ? std::optional(Move{successor->peer.id, cause, reason})
                                : std::nullopt;
  };
  if (state.needs_snapshot()) {
    return yield_to(best_successor(raft), Cause::kOther,
                    state.state_is_dropped() ? "this server is waiting for a snapshot"
                                             : "this server's data differs from the majority's");
  }
  if (term_.refused_as_outdated) {
    return yield_to(best_successor(raft), Cause::kOther,
                    "a member refuses this server's process as outdated");
  }
  if (!state.disk_stalls()) return std::nullopt;
  return yield_to(successor_with_faster_disk(state, *raft.leading()), Cause::kUnfit,
                  "this server's disk is stalled");
}

// --- The search for a better voter --------------------------------------------------------------

// Returns why the fit voter that says this should lead; nullopt if it is not clearly better.
std::optional<Placement::Advantage> Placement::advantage_of(const raft::Raft& raft,
                                                            const raft::Fitness& other) const {
  const raft::State& state = raft.state();
  const raft::Options& options = state.options;
  // The clients of a follower behind a blocked path cannot write.
  if (state.has_blocked_voter() && other.unreached < measured_fitness(state).unreached)
    return Advantage::kPaths;
  const Duration lag = state.measurements.lag();
  const auto* outdone = std::get_if<Outdone>(&term_.search);
  const Duration starved_lag =
      raft::Measurements::kStarvedLag / (outdone != nullptr && outdone->starved ? 2 : 1);
  if (options.moves_for_speed && lag >= starved_lag && lag > 3 * other.lag)
    return Advantage::kProcessor;
  if (other.priority > options.leader_priority) return Advantage::kPriority;
  if (!options.moves_for_speed || other.priority < options.leader_priority) return std::nullopt;
  if (!is_much_nearer(other, own_distance(state, *raft.leading(), OwnQueues::kBeforeFullLinks)))
    return std::nullopt;
  return Advantage::kDistance;
}

// Returns the best voter that is fit and clearly better, reaches as many voters as this leader, and
// was not tried lately.
std::optional<Placement::Rival> Placement::best_rival(const raft::Raft& raft) const {
  const raft::State& state = raft.state();
  const std::uint32_t unreached = measured_fitness(state).unreached;
  const raft::Progress* best = best_of(state, *raft.leading(), [&](const raft::Progress& each) {
    const auto tried = tried_successors_.find(each.peer.id);
    if (tried != tried_successors_.end() && state.now < tried->second.until) return false;
    const raft::Fitness* fitness = fitness_of(state, each);
    return fitness != nullptr && is_fit(state, each, *fitness) && fitness->unreached <= unreached &&
           advantage_of(raft, *fitness).has_value();
  });
  if (best == nullptr) return std::nullopt;
  const raft::Fitness& fitness = *fitness_of(state, *best);
  return Rival{*best, fitness, *advantage_of(raft, fitness)};
}

// Counts one round of pings, in the state Steady or Outdone.
std::optional<Placement::Move> Placement::move_if_outdone(raft::Raft& raft) {
  const raft::State& state = raft.state();
  const std::optional<Rival> rival = best_rival(raft);
  if (std::holds_alternative<Steady>(term_.search)) {
    if (!rival) return std::nullopt;
    term_.search = Outdone{};
  }
  auto& outdone = std::get<Outdone>(term_.search);
  outdone.rounds = std::min(outdone.rounds + (rival ? 1 : -1), kPatience);
  if (outdone.rounds <= 1) outdone.distance_in_doubt = false;
  if (!rival) {
    if (outdone.rounds == 0) term_.search = Steady{};
    return std::nullopt;
  }
  const bool is_nearer = rival->advantage == Advantage::kDistance;
  if (rival->advantage == Advantage::kProcessor) outdone.starved = true;
  if (is_nearer && !is_much_nearer(rival->fitness, own_distance(state, *raft.leading(),
                                                                OwnQueues::kBeforeAllLinks)))
    outdone.distance_in_doubt = true;
  if (outdone.rounds < kPatience) return std::nullopt;
  if (rival->advantage == Advantage::kPaths && !state.has_blocked_voter(raft::BlockedPaths::kFresh))
    return std::nullopt;
  note_tried(state, rival->progress.peer.id);
  if (is_nearer && outdone.distance_in_doubt) {
    begin_measuring(raft, rival->progress);
    return std::nullopt;
  }
  term_.search = Steady{};
  return move_to(rival->progress.peer.id, rival->advantage);
}

void Placement::note_tried(const raft::State& state, const raft::ServerId& id) {
  std::erase_if(tried_successors_,
                [&](const auto& each) { return !state.configuration().is_voter(each.first); });
  tried_successors_.try_emplace(id, kRetryPauses).first->second.begin(state.now);
}

void Placement::begin_measuring(raft::Raft& raft, const raft::Progress& rival) {
  const Duration needed = 2 * (rival.timeout + commit_time(raft.state(), *raft.leading()));
  raft.hold_proposals({.deadline = raft.state().now + std::min(needed, raft::kLongestTimeout),
                       .reason = "leadership is being handed over to " + rival.peer.id.name()});
  term_.search = Measuring{rival.peer.id};
}

void Placement::end_measuring(raft::Raft& raft) {
  raft.release_proposals();
  term_.search = Steady{};
}

std::optional<Placement::Move> Placement::move_if_measured_far(raft::Raft& raft,
                                                               Measuring& measuring) {
  const raft::State& state = raft.state();
  const raft::Leader& leader = *raft.leading();
  const raft::Progress* rival = leader.follower(measuring.rival);
  const raft::Fitness* fitness = rival != nullptr ? fitness_of(state, *rival) : nullptr;
  if (fitness == nullptr || state.now >= leader.hold->deadline) {
    end_measuring(raft);
    return std::nullopt;
  }
  if (!measuring.drained && state.commit_index == state.log.last().index)
    measuring.drained = state.now;
  const Instant answered_round = quorum_value(state.configuration(), [&](const raft::ServerId& id) {
    return id == state.self.id ? state.now : leader.followers.at(id).rounds.led_at;
  });
  if (!measuring.drained || answered_round < *measuring.drained + kSettling) return std::nullopt;
  end_measuring(raft);
  if (!is_much_nearer(*fitness, state.now - answered_round)) return std::nullopt;
  return move_to(rival->peer.id, Advantage::kDistance);
}

Placement::Move Placement::move_to(const raft::ServerId& rival, Advantage advantage) {
  switch (advantage) {
    case Advantage::kPaths:
      return {rival, Cause::kUnfit, "large messages do not get through to all voters"};
    case Advantage::kProcessor:
      return {rival, Cause::kUnfit, "this process is short of processor time"};
    case Advantage::kPriority:
      return {rival, Cause::kOther, rival.name() + " has a higher --leader-priority"};
    case Advantage::kDistance:
      return {rival, Cause::kUnfit, rival.name() + " is much nearer to a quorum"};
  }
  std::unreachable();
}

// --- Terms and rests ----------------------------------------------------------------------------

void Placement::begin_term(const raft::Raft& raft) {
  term_ = {};
  if (raft.leading()->chosen) term_.stays_until = raft.state().now + kOperatorsChoiceLasts;
}

void Placement::take(const raft::State& state, const raft::LeaderNews& news) {
  if (news.asked_successor) {
    term_.next_attempt += news.extension;
    if (term_.cause == Cause::kUnfit) rest_.begin(state.now);
    if (term_.cause == Cause::kSentAway) {
      if (state.now - rest_.until > rest_.memory) rest_.last = {};
      rest_.until = std::max(rest_.until, state.now + kOperatorsChoiceLasts);
    }
  }
  // A server that gives way to blocked paths, or a preferred one that is deposed repeatedly, rests.
  // Otherwise its priority would bring it back each time.
  if (news.blocked) rest_.begin(state.now);
  if (news.ended != raft::LeaderNews::End::kDeposed) return;
  const std::optional<Instant> before = std::exchange(deposed_, state.now);
  if (state.options.leader_priority > 0 && before && state.now - *before < rest_.next(state.now))
    rest_.begin(state.now);
}

raft::Fitness Placement::own_fitness(const raft::State& state) const {
  raft::Fitness fitness = measured_fitness(state);
  fitness.priority = state.options.leader_priority;
  fitness.rests = state.now < rest_.until || has_yielded_;
  return fitness;
}

}  // namespace anchor
