#pragma once

#include "core/raft/state.h"

namespace anchor::raft {

// Log replication and commitment (dissertation 3.5, 3.6, 10.2).

// --- The follower -------------------------------------------------------------------------------

// Handles AppendEntries from the leader that `follower` follows: removes conflicting entries,
// appends new ones, learns the commit index, and answers.
void handle_append_entries(State& state, Follower& follower, const AppendEntries& request);
// Returns an acknowledgement of the log up to `match`, with this server's shortages and repair. It
// answers no round, and promises nothing.
AppendAccepted acceptance(const State& state, Index match);

// Returns whether an entry at `position` conflicts with one that this server must not replace: an
// entry known to match this leader's log, a committed entry, or the bootstrap configuration. A
// correct leader never sends one.
bool contradicts(const State& state, const Follower& follower, LogPosition position);

// Returns whether to ignore a message because its position contradicts this log. If it contradicts
// a committed entry, this server stops serving (HistoriesContradict).
bool refuse_contradiction(State& state, const Follower& follower, LogPosition position);

// --- The leader ---------------------------------------------------------------------------------

// Appends an entry of the leader's term.
LogPosition append_as_leader(State& state, Leader& leader, decltype(Entry::payload) payload);

// Requires: the match index is within the leader's log.
void handle_append_accepted(State& state, Progress& progress, const AppendAccepted& reply);
void handle_append_rejected(const State& state, Progress& progress, const AppendRejected& reply);

// Sends each follower the entries that it lacks, within its window. A follower that gets no entries
// gets a heartbeat if a new round is meant for it, or if it is to be told of a commit.
void replicate(State& state, Leader& leader);

// Returns the time of the leader's last contact with a quorum, counting itself.
Instant quorum_heard(const State& state, const Leader& leader);
// Returns when the leader steps down, unless it hears a quorum before then.
Instant quorum_lost(const State& state, const Leader& leader);
// Returns when the leader must act next if no message arrives.
Instant leader_deadline(const State& state, const Leader& leader);

// --- Commitment ---------------------------------------------------------------------------------

// Commits the entries that a quorum has, if the last of them is of this term (dissertation 3.6.2).
// An older entry on a quorum is not safe: a server whose log ends in a later term could still win
// an election without it. No such server can win once a quorum has an entry of this term.
void advance_commit_index(State& state, Leader& leader);
// Commits up to the leader's commit index, as far as the log is known to match the leader's.
// Requires: the leader sent it in this term.
void learn_commit_index(State& state, const Follower& follower, Index leader_commit);

}  // namespace anchor::raft
