#include "core/raft/waits.h"

#include <algorithm>

namespace anchor::raft {
namespace {

Duration stretched(Duration patience, Duration timeout, const Options& options) {
  if (timeout == options.election_timeout) return patience;
  return patience * timeout.count() / options.election_timeout.count();
}

Duration round_trip_to_quorum(const State& state) {
  return quorum_delay(state, [&](const ServerId& id) {
    const Measurements::Link* link = state.measurements.link(id);
    return link == nullptr ? Duration() : link->round_trip.peak(state.now);
  });
}

}  // namespace

// TCP needs a round trip to replace a lost packet, and a queue may double the round trip before the
// next measurement shows it. Both can happen twice.
Duration timeout_for(const Options& options, Duration round_trip) {
  const Duration wanted = 4 * round_trip + 2 * options.heartbeat_interval;
  return bounded_timeout(options, std::chrono::floor<std::chrono::milliseconds>(wanted));
}

Duration bounded_timeout(const Options& options, Duration wanted) {
  return std::max(options.election_timeout, std::min(wanted, kLongestTimeout));
}

Duration measured_timeout(const State& state) {
  return timeout_for(state.options, round_trip_to_quorum(state));
}

Instant campaign_due(const State& state, Duration patience) {
  return std::max(state.now + stretched(patience, state.timeout, state.options),
                  state.promise.until);
}

Instant election_given_up(const State& state, Duration patience) {
  const std::uint64_t failed = std::max<std::uint64_t>(state.terms_without_leader, 1) - 1;
  const Duration doubled = state.options.election_timeout * (1 << std::min(failed, kMostDoublings));
  const Duration wait = stretched(patience, std::max(state.timeout, doubled), state.options);
  return std::max(state.now + wait + wait_for_votes(state), state.promise.until);
}

// The leader dials after a random pause, as this server did. TCP, TLS, the handshake and the first
// message then take up to a round trip each.
Duration wait_for_reconnection(const State& state, const ServerId& leader) {
  const Measurements::Link* link = state.measurements.link(leader);
  const Duration round_trip = link == nullptr ? Duration() : link->round_trip.peak(state.now);
  return std::max(state.options.heartbeat_interval, kFirstRedialPause) + 4 * round_trip;
}

// The random part also gives the others' promises time to end: they may have heard the leader last.
Duration wait_for_turn(State& state, const ServerId& leader) {
  const Duration interval = state.options.heartbeat_interval;
  const auto is_earlier = [&](const ServerId& id) { return id < state.self.id && id != leader; };
  const Duration turn = interval / 2 + 2 * round_trip_to_quorum(state) + wait_for_votes(state);
  return std::ranges::count_if(state.configuration().voters, is_earlier) * turn +
         state.random.between(interval / 10, interval / 4);
}

Duration wait_for_votes(const State& state) {
  const Duration own_sync = state.writes.sync_time().peak(state.now);
  Duration slowest = own_sync;
  for (const Member& member : state.configuration().members) {
    const Fitness* fitness = state.measurements.fitness(member.id, state.now);
    if (fitness != nullptr && state.configuration().is_voter(member.id))
      slowest = std::max(slowest, fitness->sync_time);
  }
  // A voter with a fast disk may be down: one that is silent, or any after a failed election.
  const Duration sync = quorum_delay(state, [&](const ServerId& id) {
    if (id == state.self.id) return own_sync;
    const Fitness* fitness = state.measurements.fitness(id, state.now);
    return fitness == nullptr || state.terms_without_leader > 1 ? slowest : fitness->sync_time;
  });
  const Duration vote =
      std::max(state.writes.hard_state_time(state.now), DiskWrites::kSyncsOfVote * sync);
  return std::min(2 * vote, kLongestDiskWait);
}

// The successor stores its vote, then the voters store theirs, and each may wait behind entries.
Duration wait_for_change(const State& state) {
  const Duration votes = wait_for_votes(state);
  const Duration for_links = 2 * (state.timeout - state.options.election_timeout);
  return for_links + (votes > state.options.election_timeout ? 3 * votes : Duration());
}

Duration commit_time(const State& state, const Leader& leader) {
  return quorum_delay(state, [&](const ServerId& id) {
    const Progress* progress = leader.follower(id);
    return (progress == nullptr ? state.writes.sync_time() : progress->timing.acknowledging)
        .peak(state.now);
  });
}

Duration wait_for_slowest(const State& state, const Leader& leader) {
  Duration slowest{};
  for (const auto& [id, progress] : leader.followers) {
    if (progress.answers(state.now) && state.configuration().is_voter(id))
      slowest =
          std::max({slowest, progress.timeout, progress.timing.acknowledging.peak(state.now)});
  }
  return std::clamp<Duration>(4 * (slowest - state.options.election_timeout), {}, kLongestDiskWait);
}

// A message counts only when all of it has arrived.
Duration wait_for_data(const State& state, const Progress& progress) {
  const std::uint64_t largest = std::holds_alternative<SendSnapshot>(progress.state)
                                    ? state.options.snapshot_chunk_bytes
                                    : kCommandBytesMost;
  const std::uint64_t bytes = std::min(progress.bytes_in_flight(), largest);
  return std::chrono::milliseconds(bytes / kSlowestBytesPerMillisecond);
}

}  // namespace anchor::raft
