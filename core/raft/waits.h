#pragma once

#include <cstdint>

#include "core/raft/state.h"

namespace anchor::raft {

// How long a server waits for the others. The configured election timeout is the shortest wait.
// Waits grow with the delays that the server measures, up to a bound, and shrink with them. A wait
// only decides when a server gives up, so no guarantee depends on it: no reported promise follows
// a measurement (leader_lease.h).

// --- Tuning -------------------------------------------------------------------------------------

// The longest pause before a server dials a peer again whose connection has ended.
inline constexpr Duration kFirstRedialPause = 50ms;
// The bounds of an election timeout, and of what slow disks add to it. A longer configured timeout
// still applies.
inline constexpr Duration kLongestTimeout = 5s;
inline constexpr Duration kLongestDiskWait = 20s;
static_assert(kLongestTimeout < Fitness::kLongest,
              "a usable link must not look like a missing one");
// After failed elections, the wait doubles at most this often. Longer waits would delay the
// recovery when the fault has ended.
inline constexpr std::uint64_t kMostDoublings = 3;
// Configured timeouts for which a server with a stalled disk leaves the campaign to others.
inline constexpr int kStalledCampaignTimeouts = 8;
static_assert(kStalledCampaignTimeouts >= 1 << kMostDoublings,
              "the others must get the time of their longest election");
// While a voter is down, one lost packet may silence the quorum until TCP has sent it again. This
// is Linux's shortest time for that.
inline constexpr Duration kResending = 200ms;
// What TCP still carries with 1 % loss and a round trip of 300 ms.
inline constexpr std::uint64_t kSlowestBytesPerMillisecond = 64;

// --- Waits --------------------------------------------------------------------------------------

// Returns the longest delay within the fastest quorum.
template <typename DelayOf>
Duration quorum_delay(const State& state, const DelayOf& delay_of) {
  return -quorum_value(state.configuration(), [&](const ServerId& id) { return -delay_of(id); });
}

// Returns the election timeout for a link with this round trip.
Duration timeout_for(const Options& options, Duration round_trip);
// Returns the election timeout for a follower whose leader asks for `wanted`.
Duration bounded_timeout(const Options& options, Duration wanted);
// Returns the election timeout for the links to the nearest quorum, as far as they are known.
Duration measured_timeout(const State& state);

// Returns when a server campaigns if nothing happens from now on. `patience` is from
// State::random_election_timeout(), and is stretched to State::timeout. A promise to a leader also
// forbids the server to vote for itself, so the result is not before the promise's end.
Instant campaign_due(const State& state, Duration patience);
// The same for a server whose term and vote have just become durable. It also waits for the disks
// of a quorum, and twice as long after each failed election, up to eight configured timeouts.
Instant election_given_up(const State& state, Duration patience);
// Returns how long a living leader whose connections were reset may need to be heard again, from
// when its host has refused a connection of this server.
Duration wait_for_reconnection(const State& state, const ServerId& leader);
// Returns how long this server lets other voters go first when `leader` seems dead. All notice that
// together, so random waits would have to be long to avoid split votes. They take turns instead, in
// the order of their ids, and a turn lasts until the requests for votes should have arrived.
Duration wait_for_turn(State& state, const ServerId& leader);
// Returns how long to allow for the other voters' writes of their hard state.
Duration wait_for_votes(const State& state);
// Returns what slow links and disks may add to a transfer or a change of the members; zero if both
// are fast.
Duration wait_for_change(const State& state);

// Returns how long a quorum has recently needed to store this leader's entries.
Duration commit_time(const State& state, const Leader& leader);
// Returns what slow links and disks may add until every voter that answers has applied an entry;
// zero if all are fast.
Duration wait_for_slowest(const State& state, const Leader& leader);
// Returns how long to allow for the data that is on its way to the follower, before more of it must
// have arrived.
Duration wait_for_data(const State& state, const Progress& progress);

}  // namespace anchor::raft
