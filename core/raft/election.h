#pragma once

#include "core/raft/state.h"

namespace anchor::raft {

// Elections (dissertation 3.4, 4.2.3, 9.6): the decisions behind the role changes in raft.cc.

// Returns whether a leader other than `candidate` may be alive: this server leads, or has heard
// from another leader within the minimum election timeout. It then ignores the candidate, so that a
// server that was cut off or removed does not disturb the others (dissertation 4.2.3). Leases
// depend on this (lease.h).
bool leader_alive(const State& state, const Role& role, const Peer& candidate);

// Returns whether to grant `request` from `candidate`. For a vote, this server must already be in
// the campaign's term. Does not check leader_alive.
bool would_grant(const State& state, const Peer& candidate, const RequestVote& request);

// Returns whether a quorum has granted its vote or pre-vote.
bool elected(const Configuration& configuration, const Candidate& candidate);

// Returns whether this follower postpones its campaign because its disk is stalled, so that it
// could not persist its own vote. After eight election timeouts without a leader, it campaigns
// anyway.
bool disk_delays_campaign(const State& state, const Follower& follower);

// Asks all other voters for their vote or pre-vote.
void request_votes(State& state, const Candidate& candidate);

}  // namespace anchor::raft
