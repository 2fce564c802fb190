#pragma once

#include <string>

#include "core/raft/state.h"

namespace anchor::raft {

// Leadership transfer (dissertation 3.10). The layer above decides when to transfer, and to whom.
// No choice of a target is unsafe: the target still has to win an election.

// Returns whether a transfer to the follower is likely to succeed: the follower answers, stores
// entries about as promptly as a quorum, and needs neither a snapshot nor a repair.
bool is_prepared(const State& state, const Leader& leader, const Progress& progress);

// Requires: the leader is not paused.
void start_transfer(State& state, Leader& leader, const Progress& to, bool chosen,
                    const std::string& reason);

// Sends TimeoutNow once the target has acknowledged the leader's whole log. Aborts the transfer at
// its deadline.
void advance_transfer(State& state, Leader& leader);

// Returns whether this server leads and `message` will depose it as part of a leadership transfer:
// a RequestVote with `transfer` set and a higher term.
bool is_transfer_vote_request(const State& state, const Role& role, const Message& message);

}  // namespace anchor::raft
