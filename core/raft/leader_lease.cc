#include "core/raft/leader_lease.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/raft/state.h"
#include "core/raft/types/configuration.h"
#include "core/raft/waits.h"

namespace anchor::raft {
namespace {

// In heartbeat intervals. One heartbeat that is lost or late shows nothing.
constexpr int kShortPromise = 2;
// In election timeouts: about ten seconds. A reader with longer pauses may pay for a round, and
// other clusters get the faster failover back.
constexpr int kLeaseWanted = 32;

// Returns how long the leader can rely on a promise if the follower's clock is the fastest that is
// allowed, and the leader's the slowest.
Duration shorten_for_drift(Duration promise, const Options& options) {
  constexpr std::int64_t kMillion = 1'000'000;
  const std::int64_t drift = options.max_clock_drift_ppm;
  return promise * (kMillion - drift) / (kMillion + drift);
}

}  // namespace

void promise_to(State& state, const Peer& leader) {
  // A promise from a boot with a longer timeout may still be in force: it never gets shorter.
  const Instant until = state.now + state.options.election_timeout;
  state.promise.leader = leader;
  state.promise.until = std::max(state.promise.until, until);
}

Duration record_promise(State& state, bool may_be_short) {
  const Duration length = state.options.election_timeout;
  if (state.hard_state.longest_promise < length) {
    state.hard_state.longest_promise = length;
    state.writes.hard_state_changed();
  }
  const Duration reported =
      may_be_short ? kShortPromise * state.options.heartbeat_interval : length;
  state.promise.reported_until = std::max(state.promise.reported_until, state.now + reported);
  return reported;
}

void shorten_promise(State& state, Instant heard, Instant reconnected) {
  const Instant missed = heard + kShortPromise * state.options.heartbeat_interval;
  const Instant given_up = std::min(state.promise.until, std::max(missed, reconnected));
  state.promise.until = std::max(state.promise.reported_until, given_up);
}

void restore_promise(State& state) {
  const Instant until = state.now + state.hard_state.longest_promise;
  state.promise = Promise{.leader = std::nullopt, .until = until, .reported_until = until};
}

bool promised_to_another(const State& state, const Peer& candidate) {
  return state.now < state.promise.until && state.promise.leader != candidate;
}

void begin_round(State& state, Leader& leader, bool for_all) {
  ++leader.round;
  if (for_all) leader.common_round = leader.round;
  leader.rounds_began.push_back(state.now);
  // Answers to older rounds are too late to be of any use.
  const Duration useful = std::max(2 * state.options.election_timeout, kLongestTimeout);
  while (leader.rounds_began.front() + useful < state.now) leader.rounds_began.pop_front();
}

std::optional<Instant> round_began(const Leader& leader, Round round) {
  ANCHOR_ASSERT(round <= leader.round);
  const std::uint64_t ago = leader.round.value() - round.value();
  if (ago >= leader.rounds_began.size()) return std::nullopt;
  return leader.rounds_began[leader.rounds_began.size() - 1 - ago];
}

void hear_round(const State& state, const Leader& leader, Progress& progress, Round round,
                Duration promise, Instant sent) {
  progress.rounds.echo = std::max(progress.rounds.echo, sent);
  if (round > leader.round_for(progress)) return;
  const bool is_new =
      round > std::exchange(progress.rounds.answered, std::max(progress.rounds.answered, round));
  const auto began = round_began(leader, round);
  if (!began) return;
  if (is_new) progress.timing.round_trip = progress.timing.last_round_trip = state.now - *began;
  progress.rounds.led_at = std::max(progress.rounds.led_at, *began);
  // A promise counts for at most this leader's own timeout, so a wrong one does little harm.
  const Duration useful = std::clamp(promise, Duration(), state.options.election_timeout);
  progress.rounds.promised_until =
      std::max(progress.rounds.promised_until, *began + shorten_for_drift(useful, state.options));
}

void want_lease(const State& state, Leader& leader) {
  leader.lease_wanted_until = state.now + kLeaseWanted * state.options.election_timeout;
}

bool allows_short_promise(const State& state, const Leader& leader) {
  return state.now >= leader.lease_wanted_until;
}

bool holds_lease(const State& state, const Leader& leader) {
  return state.commit_index >= leader.first_index && state.now < lease_end(state, leader);
}

Instant lease_end(const State& state, const Leader& leader) {
  if (leader.lease_given_up) return {};
  return quorum_value(state.configuration(), [&](const ServerId& id) {
    return id == state.self.id ? Instant::max() : leader.followers.at(id).rounds.promised_until;
  });
}

}  // namespace anchor::raft
