#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>
#include "core/raft/types/raft_types.h"

namespace anchor::raft {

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
  // If the newest of them was sent to a quorum only: when its answers are late.
  Instant late_at{};
};

// How new a state is: the state after entry `index` includes everything that was committed anywhere
// before `as_of`, by this server's clock.
struct Freshness {
  Index index;
  Instant as_of;
};

}  // namespace anchor::raft
