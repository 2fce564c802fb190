#pragma once

#include <deque>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/raft/raft.h"
#include "core/replica/leases/session_expiry.h"
#include "core/replica/replica_io.h"
#include "core/replica/replica_state.h"
#include "core/replica/requests/forwarding.h"

namespace anchor {

// The origin of a request to the leader: a client of this server, or another server.
using Proposer = std::variant<RequestId, ForwardedFrom>;

// The outcome of a request to the leader. Nullopt means that the request was certainly not applied,
// so that the next leader may get it.
struct Settled {
  Proposer proposer;
  std::optional<Outcome> outcome;
};

// The commands that this server has appended to the log as leader, each with its proposer, until
// their index is applied.
class Proposals {
 public:
  // Appends a command to the log. Returns the outcome if it is refused; otherwise `applied` or
  // `replaced` returns the outcome later. Requires: this server leads and does not transfer
  // leadership.
  std::optional<Outcome> append(ReplicaState& replica, SessionExpiry& sessions,
                                const Proposer& proposer, const Bytes& command, Lane lane,
                                kv::Cost cost);
  // Call when the entry is applied, until it returns nullopt. Returns the outcome of the next
  // proposal up to the entry's index. One with the same index but another term was overwritten, and
  // is reported as not applied. The entry's own proposal takes `result`, which is nullopt if the
  // entry is not a command.
  std::optional<Settled> applied(const ReplicaState& replica, const raft::Entry& entry,
                                 std::optional<kv::CommandResult>& result);
  // Call when a snapshot has replaced all entries up to `index`. Returns OutcomeUnknown for the
  // proposals up to `index`, because the snapshot may or may not include them.
  std::vector<Settled> replaced(raft::Index index);

 private:
  struct Appended {
    raft::Index index;
    raft::Term term;
    Proposer proposer;
  };

  std::deque<Appended> appended_;  // ascending by index, then by term
};

// Proposes the initial values of the replicated settings, before any client's command. Call when
// this server becomes the leader.
void propose_first_settings(ReplicaState& replica);

}  // namespace anchor
