#pragma once

#include <expected>
#include <optional>
#include <string>

#include "core/raft/state.h"
#include "core/raft/types/admin.h"

namespace anchor::raft {

// Leadership transfer (dissertation 3.10).

// Starts the transfer that an operator or a shutdown asks for, and returns its target. Without a
// target it chooses the best successor, and this process then rests (placement.h).
std::expected<ServerId, AdminRefused> request_transfer(State& state, Leader& leader,
                                                       const std::optional<ServerId>& target,
                                                       const std::string& reason);
// Requires: no transfer is under way.
void start_transfer(State& state, Leader& leader, const Progress& to, Transfer::Cause cause,
                    const std::string& reason);

// Sends TimeoutNow once the target has acknowledged the leader's whole log. Aborts the transfer at
// its deadline.
void advance_transfer(State& state, Leader& leader);

// Returns whether this server leads and `message` will depose it as part of a leadership transfer:
// a RequestVote with `transfer` set and a higher term.
bool is_transfer_vote_request(const State& state, const Role& role, const Message& message);

}  // namespace anchor::raft
