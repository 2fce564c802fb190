#pragma once

#include <expected>
#include <optional>

#include "core/raft/state.h"
#include "core/raft/types/admin.h"

namespace anchor::raft {

// Cluster membership (dissertation 4), on the leader. Each change of the voters goes through a
// joint configuration (4.3). A learner is added or removed in one step, since it does not vote.
// Only one change happens at a time, and none before an entry of this term is committed: otherwise
// the changes of two leaders could be in force without either knowing the other's (Ongaro, "bug in
// single-server membership changes", raft-dev, 2015-07-10).

// Appends the configuration that the request leads to. Returns its position, or nullopt if the
// change is already complete. A change is complete when a non-joint configuration at or after that
// position is committed.
// Requires: the request is not a TransferLeadership.
std::expected<std::optional<LogPosition>, AdminRefused> change_members(State& state, Leader& leader,
                                                                       const AdminRequest& request);

// Continues changes that are under way: leaves a joint configuration that is committed, and
// promotes a learner that has caught up.
void advance_membership(State& state, Leader& leader);

// Returns whether the newest configuration in the log is committed.
bool configuration_committed(const State& state);
// Returns whether it is, and leaves this server out. A leader must then give way (4.2.2).
bool removal_committed(const State& state);

// Makes `leader.followers` match the configuration: one Progress for each member except this
// server. Call after the leader has appended a configuration.
void follow_configuration(State& state, Leader& leader);

// Returns whether the leader has heard the process within an election timeout. A new leader treats
// every member as heard during its first election timeout.
bool follower_answers(const State& state, const Leader& leader, const ServerStart& process);

}  // namespace anchor::raft
