#pragma once

#include <optional>

#include "core/raft/state.h"

namespace anchor::raft {

// Reads that add nothing to the log (dissertation 6.4).

// Adds a request, or merges it with a waiting one that has the same requester and `lease` flag. The
// higher context is kept: its answer is also valid for the earlier request.
void add_read_request(Reads& reads, ReadRequest request);

// Answers the waiting requests that accept a lease, if the leader holds one.
void answer_by_lease(State& state, Leader& leader);

// Starts a round for the waiting requests. Waits until an entry of this term is committed, because
// the commit index may lag behind the previous leader's until then. Unless `retry` is set, also
// waits while another round is open, so that load produces larger batches instead of more rounds.
void ask_for_reads(State& state, Leader& leader, bool retry);

// Answers the requests whose round a quorum has confirmed.
void answer_confirmed_reads(State& state, Leader& leader);

// Returns the freshness of the leader's commit index: the start of the newest round that a quorum
// has answered. Returns nullopt until an entry of this term is committed.
std::optional<Freshness> freshness(const State& state, const Leader& leader);
// Returns the freshness that a follower may conclude from the leader's message (message.h); nullopt
// if the message has none, or has one for an earlier boot of this server.
std::optional<Freshness> freshness(const State& state, const AppendEntries& request);

}  // namespace anchor::raft
