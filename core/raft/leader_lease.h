#pragma once

#include "core/base/time.h"
#include "core/raft/state.h"

namespace anchor::raft {

// Leases (dissertation 6.4.1). A server that receives a leader's round promises to vote for no
// other candidate for some time. While a quorum's promises last, the leader knows without asking
// that no other leader can be elected. An election started by TimeoutNow overrides the promises, so
// the leader gives up its lease when it sends that message.
//
// A voter keeps to its leader for an election timeout after each message, but may report less: two
// heartbeat intervals, if the message allows a short promise. It is bound only by what it has
// reported, since a lease counts nothing else. So it may take the rest back when the leader seems
// dead (election.h). If the leader lives, its lease is still safe.

// --- The voter ------------------------------------------------------------------------------

// Renews the promise. Call when a message from the leader has arrived.
void promise_to(State& state, const Peer& leader);
// Returns the promise duration to report to the leader, and notes that it binds. The length of a
// long promise is persisted in either case, so that the first lease read waits for no disk.
Duration record_promise(State& state, bool may_be_short);
// Ends the promise earlier if before its end the leader has missed two heartbeats since it was
// `heard`, a living one would have `reconnected`, and all that was reported is kept.
void shorten_promise(State& state, Instant heard, Instant reconnected);
// Call after a restart: earlier promises still hold, and may be as long as the longest one.
void restore_promise(State& state);
// Returns whether a promise to another leader forbids a vote for `candidate`.
bool promised_to_another(const State& state, const Peer& candidate);

// --- The leader -----------------------------------------------------------------------------

// Starts a round: the leader asks followers whether they still follow it. Unless the round is
// `for_all`, the caller chooses them (Rounds::chosen).
void begin_round(State& state, Leader& leader, bool for_all = true);
// Returns when `round` began; nullopt if that was too long ago. Requires: `round` has begun.
std::optional<Instant> round_began(const Leader& leader, Round round);
// Records that a follower has answered `round` with a message that it sent at `sent`, by its own
// clock.
void hear_round(const State& state, const Leader& leader, Progress& progress, Round round,
                Duration promise, Instant sent);

// Call for each lease read. The leader then asks for long promises for a while, since short ones
// would end before the next are answered over a slow link.
void want_lease(const State& state, Leader& leader);
bool allows_short_promise(const State& state, const Leader& leader);

// Returns whether the lease guarantees that no newer leader exists and the commit index is current.
// Valid while clocks stay within Options::max_clock_drift_ppm. The lease lasts while a quorum has
// unexpired promises. Each promise is counted from the start of the round that the follower
// answered.
bool holds_lease(const State& state, const Leader& leader);
// Returns when the lease ends, by this server's clock; a time in the past if there is no lease.
Instant lease_end(const State& state, const Leader& leader);

}  // namespace anchor::raft
