#pragma once

#include <optional>

#include "core/raft/state.h"

namespace anchor::raft {

// Reads that add nothing to the log (dissertation 6.4).

// Adds a request, or merges it with a waiting one that has the same requester and `lease` flag. The
// higher context is kept: its answer is also valid for the earlier request.
void add_read_request(Reads& reads, ReadRequest request);

// Returns the read index for a request that a follower has sent in this term, if that needs no
// round; otherwise nullopt.
//
// The follower sent the request after its reads had begun, and was in this term then. So is the
// leader now. If these two are a quorum, no later leader was elected before the reads began, and
// the commit index covers all that they must see. No clock is involved.
//
// The request may have been on its way for any time. So it shows nothing about other reads, and is
// neither contact, nor a promise, nor a bound on the age of data.
std::optional<Index> read_index_without_round(const State& state, const Leader& leader,
                                              const ReadRequester& requester);
// Answers the waiting requests for which that function has an index.
void answer_without_round(State& state, Leader& leader);

// Answers the waiting requests that accept a lease, if the leader holds one.
void answer_by_lease(State& state, Leader& leader);

// Starts a round for the waiting requests. Waits until an entry of this term is committed, because
// the commit index may lag behind the previous leader's until then. Unless `retry` is set, also
// waits while another round is open, so that load produces larger batches instead of more rounds.
//
// With `retry` the round is also the heartbeat, which every member must get. Other rounds go only
// to the followers that should complete a quorum first. That choice has no part in safety: a read
// is confirmed by the answers that arrive, whichever followers were asked.
void ask_for_reads(State& state, Leader& leader, bool retry);
// Returns when to ask all followers, because the chosen ones have not answered; nullopt if no read
// depends on that choice.
std::optional<Instant> read_round_late_at(const Leader& leader);
// Starts a round for all if that time has come. Its answers confirm the earlier round too.
void ask_all_if_late(State& state, Leader& leader);

// Answers the requests whose round a quorum has confirmed.
void answer_confirmed_reads(State& state, Leader& leader);

// Returns the freshness of the leader's commit index: the start of the newest round that a quorum
// has answered. Returns nullopt until an entry of this term is committed.
std::optional<Freshness> freshness(const State& state, const Leader& leader);
// Returns the freshness that a follower may conclude from the leader's message (message.h); nullopt
// if the message has none, or has one for an earlier boot of this server.
std::optional<Freshness> freshness(const State& state, const AppendEntries& request);

}  // namespace anchor::raft
