#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "core/base/time.h"
#include "core/raft/raft_types.h"

namespace anchor::raft {

struct State;
struct Leader;
struct AppendEntries;

// The follower's process that asks for a read index.
struct ReadRequester {
  Peer peer;
  Boot boot;

  friend bool operator==(const ReadRequester&, const ReadRequester&) = default;
};

// A request for a read index: a commit index that is at least as new as the request.
struct ReadRequest {
  // Nullopt if this server asks for itself.
  std::optional<ReadRequester> requester;
  std::uint64_t context = 0;
  bool lease = false;  // the leader may answer from its lease, without asking a quorum
};

// The answer to a request of this server. Reads that arrived before the request may be served once
// `read_index` is applied.
struct ConfirmedRead {
  std::uint64_t context = 0;
  Index read_index;
  // The leader answered from its lease, which is valid only while clocks stay within their maximum
  // drift.
  bool by_lease = false;
};

// ReadIndex on the leader (dissertation 6.4). The leader answers with its current commit index
// after a quorum has confirmed that it still leads. One round of heartbeats confirms all requests
// that arrived before it.
struct Reads {
  struct Asked {
    Round round;
    Index read_index;
    std::vector<ReadRequest> requests;
  };
  // Requests for the next round.
  std::vector<ReadRequest> waiting;
  // Rounds that no quorum has answered yet, ascending.
  std::deque<Asked> asked;
};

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

// How new a state is: the state after entry `index` includes everything that was committed anywhere
// before `as_of`, by this server's clock.
struct Freshness {
  Index index;
  Instant as_of;
};

// Returns the freshness of the leader's commit index: the start of the newest round that a quorum
// has answered. Returns nullopt until an entry of this term is committed.
std::optional<Freshness> freshness(const State& state, const Leader& leader);
// Returns the freshness that a follower may conclude from the leader's message (message.h); nullopt
// if the message has none, or has one for an earlier boot of this server.
std::optional<Freshness> freshness(const State& state, const AppendEntries& request);

}  // namespace anchor::raft
