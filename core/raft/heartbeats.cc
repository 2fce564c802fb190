#include "core/raft/heartbeats.h"

#include <algorithm>
#include <utility>

#include "core/raft/leader_lease.h"
#include "core/raft/waits.h"

namespace anchor::raft {

// --- Heartbeats ---------------------------------------------------------------------------------

void send_heartbeat_if_late(State& state, const Leader& leader, const Progress& progress) {
  if (progress.rounds.appended >= progress.rounds.asked) return;
  const auto asked =
      round_began(leader, std::max(progress.rounds.awaited, progress.rounds.appended.next()));
  if (asked && state.now - *asked < state.options.heartbeat_interval / 2) return;
  state.send(progress.peer, Heartbeat{.round = leader.round_for(progress),
                                      .timeout = timeout_to_tell(state, progress),
                                      .silence = state.now - progress.last_heard,
                                      .allows_short_promise = allows_short_promise(state, leader)});
}

void handle_heartbeat(State& state, Follower& follower, const Heartbeat& heartbeat) {
  state.trust.led_by(*follower.leader);
  if (state.trust.contradicted()) return;
  follower.reached = std::max(follower.reached, state.now - heartbeat.silence);
  const Duration promise = record_promise(state, heartbeat.allows_short_promise);
  state.send(*follower.leader,
             HeartbeatReply{.round = heartbeat.round,
                            .promise = promise,
                            .sent = state.now,
                            .receiving = std::exchange(follower.receiving, false)});
}

// Of the answers that a pause has held up, only the newest counts.
void measure_followers(State& state, Leader& leader) {
  for (auto& [id, progress] : leader.followers) {
    if (const auto sample = std::exchange(progress.timing.round_trip, std::nullopt))
      state.measurements.add_round_trip(id, *sample, state.now);
    if (const Measurements::Link* link = state.measurements.link(id))
      progress.timeout = timeout_for(state.options, link->round_trip.peak(state.now));
  }
  state.timeout = measured_timeout(state);
}

Duration timeout_to_tell(const State& state, const Progress& progress) {
  return progress.timeout > state.options.election_timeout ? progress.timeout : Duration();
}

// --- Pings --------------------------------------------------------------------------------------

void ping_voters(State& state, bool is_regular) {
  if (state.removed || state.trust.replaced()) return;
  const Configuration& configuration = state.configuration();
  for (const Member& member : configuration.members) {
    if (member.id == state.self.id || !configuration.is_voter(member.id)) continue;
    if (is_regular && state.is_voter()) state.measurements.note_ping(member.id);
    state.send_without_term(member.peer(), Ping{state.now});
  }
}

bool ping_if_due(State& state) {
  const Duration interval = state.options.ping_interval;
  const auto due = state.measurements.ping_due();
  if (interval == Duration() || (due && state.now < *due)) return false;
  // With a fixed pause, the pings of a process that runs periodically could always be on time.
  Random jitter(static_cast<std::uint64_t>(state.now.time_since_epoch().count()));
  state.measurements.note_pings(state.now, jitter.between(interval * 3 / 4, interval * 5 / 4));
  state.measurements.keep_only(state.configuration());
  state.blocked_paths.keep_only(state.configuration());
  ping_voters(state, true);
  return true;
}

void answer_ping(State& state, const Peer& from, Pong pong) {
  state.blocked_paths.heard(from.id, state.now);
  pong.blocked_for = state.blocked_paths.own_finding(from.id, state.now);
  state.send_without_term(from, pong);
}

void handle_pong(State& state, const Role& role, const Message& message, const Pong& pong) {
  if (!state.configuration().has(message.from)) return;
  state.blocked_paths.heard(message.from.id, state.now);
  state.blocked_paths.told(message.from.id, pong.blocked_for, state.now);
  if (!state.is_voter()) return;
  // Of the answers that a pause has held up, only the first counts. A leader measures with rounds.
  const Measurements::Link* link = state.measurements.link(message.from.id);
  const bool follows_another = link != nullptr && link->fitness &&
                               state.now - link->answered < state.options.ping_interval / 2;
  state.measurements.add_fitness(message.from.id, pong.fitness, state.now);
  if (follows_another || std::holds_alternative<Leader>(role)) return;
  if (pong.echo >= Instant() && pong.echo <= state.measurements.pinged())
    state.measurements.add_round_trip(message.from.id, state.now - pong.echo, state.now);
}

Fitness measured_fitness(const State& state) {
  const Measurements& measured = state.measurements;
  const Duration distance = quorum_delay(state, [&](const ServerId& id) {
    if (id == state.self.id) return Duration();
    const bool answers = measured.fitness(id, state.now) != nullptr && !state.is_blocked(id);
    return answers ? measured.link(id)->round_trip.peak(state.now) : Fitness::kLongest;
  });
  const auto unreached = std::ranges::count_if(
      state.configuration().voters,
      [&](const ServerId& id) { return measured.is_silent(id) || state.is_blocked(id); });
  return {.lag = std::min(measured.lag(), Fitness::kLongest),
          .sync_time = state.writes.sync_time().peak(state.now),
          .distance = distance,
          .unreached = static_cast<std::uint32_t>(unreached)};
}

}  // namespace anchor::raft
