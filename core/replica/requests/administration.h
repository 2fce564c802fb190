#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/raft/raft.h"
#include "core/replica/requests/proposals.h"

namespace anchor {

// Tracks administrators' requests on the leader until they are done.
class Administration {
 public:
  // Starts a request. Returns the answer if there is one already; nullopt if the request is in
  // progress, in which case one of the functions below returns the outcome later. Requires: this
  // server is the leader.
  std::optional<raft::AdminAnswer> begin(ReplicaState& replica, const Proposer& proposer,
                                         const raft::AdminRequest& request);

  // Call when the entry is applied. Returns the requests that this settles. A membership change is
  // done when the configuration that it led to, or a later one, is committed and is not joint.
  std::vector<Settled> applied(const raft::Entry& entry);

  // Call when a snapshot has replaced all entries up to `index`. The outcome of changes among those
  // entries is unknown.
  std::vector<Settled> replaced(raft::Index index);

  // Call at the end of a step. Returns the leadership transfers that have ended: successfully if
  // the target leads, and in failure if another server does.
  std::vector<Settled> step_ended(const raft::Raft& raft);

 private:
  struct Change {
    Proposer proposer;
    raft::LogPosition position;
  };
  struct Transfer {
    Proposer proposer;
    raft::ServerId target;
  };

  std::vector<Change> changes_;
  std::vector<Transfer> transfers_;
};

// Returns why the leader must not begin an administrator's request for this caller now; nullopt if
// it may. A configuration takes effect when it is appended, so rights cannot be checked at apply.
std::optional<Outcome> refuse_administrator(const ReplicaState& replica, const Caller& caller);

}  // namespace anchor
