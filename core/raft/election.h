#pragma once

#include <optional>
#include <string>
#include "core/raft/state.h"

namespace anchor::raft {

// Elections and the changes of role (dissertation 3.4, 4.2.3, 9.6). A function that takes `role`
// may replace it, which invalidates references into it.

// Grants or refuses a vote or pre-vote.
void handle_request_vote(State& state, Role& role, const Message& message,
                         const RequestVote& request);
// Enters `term` if it is higher than the current one. A leader reports `reason` to the operator.
void become_follower(State& state, Role& role, Term term, std::optional<Peer> leader,
                     const std::string& reason);

// Asks the voters whether they would elect this server, and starts an election if a quorum would.
void start_pre_vote(State& state, Role& role, const std::string& reason);
// Enters the next term, and asks for votes. `transfer`: the leader has asked for this election.
void start_election(State& state, Role& role, bool transfer, const std::string& reason);
// Counts a candidate's vote for itself. Call when a write has become durable.
void count_own_vote(State& state, Role& role);
// Starts the wait of a follower without a leader again. Call when its term and vote have become
// durable: only then can the candidate learn of them.
void await_election(const State& state, Follower& follower);
// Counts another server's vote or pre-vote. With a quorum of votes, the candidate becomes leader.
void handle_vote_reply(State& state, Role& role, const Message& message, const VoteReply& reply);

// --- A leader whose process has ended -----------------------------------------------------------

// The host of such a leader ends its connections, and refuses new ones. A follower that sees both,
// misses two heartbeats, and gets no message over a new connection either, need not wait for its
// election timeout. A refusal alone may come from a firewall, and silence alone from a pause.
//
// A wrong suspicion is safe, because every reported promise is kept (leader_lease.h). It deposes no
// leader either, unless a quorum shares it: the campaign begins with a pre-vote, and the leader's
// next message ends the suspicion.

// Call when the leader's host has refused a connection. Requires: the follower has a leader.
void suspect_leader(State& state, Follower& follower);
// Starts a pre-vote if Follower::early_campaign has come. If that fails, the next one is due when
// the first would have been.
void campaign_early(State& state, Role& role);

// --- Stalled and damaged disks ------------------------------------------------------------------

// Returns whether this follower postpones its campaign because its disk is stalled, so that it
// could not persist its own vote. After eight election timeouts without a leader it campaigns
// anyway, unless its requests would have to wait for its hard state.
bool disk_delays_campaign(const State& state, const Follower& follower);

// A server that has given up a damaged log (core/repair/repair.h) may lack entries that it had
// acknowledged. If it voted, a candidate without them could win. So while
// HardState::log_end_unknown is set, the server neither votes nor campaigns. It follows the leader
// as usual, until its log is durable up to a commit index that covers all that it has ever helped
// to commit.

// Takes that index from the request, if the request has one.
void learn_log_end(const State& state, Follower& follower, const AppendEntries& request);
// Clears HardState::log_end_unknown if the log has reached that index.
void reach_log_end(State& state, const Follower& follower);

}  // namespace anchor::raft
