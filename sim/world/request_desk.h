#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "sim/world/world_state.h"

namespace anchor::sim {

// Gives the requests of clients and operators to the nodes, and takes their answers. Starts a new
// server when an answer admits it.
class RequestDesk {
 public:
  explicit RequestDesk(WorldState& state) : state_(state) {}

  RequestId next_id() const { return last_id_.next(); }
  // Requires: the node is up.
  void submit(Node& node, const Request& request);
  // Returns null if the request was answered.
  Node* node_of(RequestId id);
  void answer(Node& node, const Reply& reply);
  // Call when the node's process has ended.
  void drop_all(Node& node);
  // Servers that were asked for so far do not start any more.
  void forget_joiners() { joiners_.clear(); }

  // Returns the latest time at which a request runs out, by the world's clock.
  Instant last_deadline() const { return last_deadline_; }
  // Returns when the members were last asked to change, or such a request was answered.
  std::optional<Instant> last_change() const { return last_change_; }
  bool awaits_change() const { return !changes_.empty(); }
  // Returns whether a request to transfer leadership has no known outcome, and so may take effect.
  bool may_transfer() const { return !transfers_.empty(); }

 private:
  void note_outcome(const Outcome& outcome);
  void changed(RequestId id, const raft::Configuration& members);

  WorldState& state_;
  RequestId last_id_;
  Instant last_deadline_{};
  std::optional<Instant> last_change_;
  std::set<RequestId> changes_;
  std::set<RequestId> transfers_;
  std::map<RequestId, raft::AddServer> joiners_;
  // The join token of each member that has started; zero for founders.
  std::map<raft::Peer, std::uint64_t> started_;
};

}  // namespace anchor::sim
