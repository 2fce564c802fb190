#pragma once

#include "core/base/time.h"
#include "core/raft/state.h"

namespace anchor::raft {

// Leases (dissertation 6.4.1). A server that receives a leader's round promises to vote for no
// other candidate for some time. While a quorum's promises last, the leader knows without asking
// that no other leader can be elected. An election started by TimeoutNow overrides the promises, so
// the leader gives up its lease when it sends that message.

// --- The voter ------------------------------------------------------------------------------

// Renews the promise. Call when a message from the leader has arrived.
void promise_to(State& state, const Peer& leader);
// Returns the promise duration to report to the leader. Persists it if it is the longest so far.
Duration record_promise(State& state);
// Call after a restart: earlier promises still hold, and may be as long as the longest one.
void restore_promise(State& state);
// Returns whether a promise to another leader forbids a vote for `candidate`.
bool promised_to_another(const State& state, const Peer& candidate);

// --- The leader -----------------------------------------------------------------------------

// Starts a round: the leader asks all followers whether they still follow it.
void begin_round(State& state, Leader& leader);
// Returns when `round` began; nullopt if that was too long ago. Requires: `round` has begun.
std::optional<Instant> round_began(const Leader& leader, Round round);
// Records that a follower has answered `round` with a message that it sent at `sent`, by its own
// clock.
void hear_round(const State& state, const Leader& leader, Progress& progress, Round round,
                Duration promise, Instant sent);

// Returns whether the lease guarantees that no newer leader exists and the commit index is current.
// Valid while clocks stay within Options::max_clock_drift_ppm. The lease lasts while a quorum has
// unexpired promises. Each promise is counted from the start of the round that the follower
// answered.
bool holds_lease(const State& state, const Leader& leader);
// Returns when the lease ends, by this server's clock; a time in the past if there is no lease.
Instant lease_end(const State& state, const Leader& leader);

}  // namespace anchor::raft
