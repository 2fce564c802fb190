#pragma once

#include <expected>
#include <optional>
#include <string>

#include "core/raft/state.h"
#include "core/raft/types/admin.h"

namespace anchor::raft {

// Leadership transfer (dissertation 3.10).

// Starts a transfer to `target`. Without a target, chooses the voter with the highest match index
// among those that are prepared: they respond, acknowledge entries promptly, and need no snapshot.
// Returns the target.
std::expected<ServerId, AdminRefused> begin_transfer(State& state, Leader& leader,
                                                     const std::optional<ServerId>& target,
                                                     const std::string& reason);

// Sends TimeoutNow once the target has acknowledged the leader's whole log. Aborts the transfer at
// its deadline.
void advance_transfer(State& state, Leader& leader);

// Returns whether this server leads and `message` will depose it as part of a leadership transfer:
// a RequestVote with `transfer` set and a higher term.
bool is_transfer_vote_request(const State& state, const Role& role, const Message& message);

// Starts a transfer if this leader is unfit and another voter is prepared. The leader is unfit if
// its oldest write has taken an election timeout, if its state machine's state is known to be
// wrong, or if a member refuses its process. If no other voter is prepared, for example because all
// disks are slow, this server remains the leader.
void hand_over_if_unfit(State& state, Leader& leader);

}  // namespace anchor::raft
