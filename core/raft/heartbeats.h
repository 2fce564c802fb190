#pragma once

#include "core/raft/state.h"

namespace anchor::raft {

// Small messages that overtake entries and snapshots, on a connection of their own. A Heartbeat
// keeps a leader and a follower in touch while a large message is on its way. A Ping measures the
// link between two voters.

// --- Heartbeats ---------------------------------------------------------------------------------

// Sends the current round in a Heartbeat too, if the follower is late with its answer to an earlier
// round's AppendEntries. Call before that follower is sent the round.
void send_heartbeat_if_late(State& state, const Leader& leader, const Progress& progress);
// Answers the leader that `follower` follows.
void handle_heartbeat(State& state, Follower& follower, const Heartbeat& heartbeat);
// Sets the leader's timeouts from the rounds that were answered since the last call.
void measure_followers(State& state, Leader& leader);
// Returns the election timeout for this follower; zero if its own one suffices.
Duration timeout_to_tell(const State& state, const Progress& progress);

// --- Pings --------------------------------------------------------------------------------------

// Pings the other voters. Only a voter's regular pings count when they are not answered.
void ping_voters(State& state, bool is_regular);
// Sends the regular pings if they are due. Returns whether they were.
bool ping_if_due(State& state);
// Sends `pong`, completed with what this server knows about the path.
void answer_ping(State& state, const Peer& from, Pong pong);
void handle_pong(State& state, const Role& role, const Message& message, const Pong& pong);
// Returns the fields of this server's Fitness that are measured. The layer above adds the others.
Fitness measured_fitness(const State& state);

}  // namespace anchor::raft
