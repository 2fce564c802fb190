#pragma once

#include <functional>
#include <string>
#include <utility>

#include "sim/world/world_state.h"

namespace anchor::sim {

// Lets the old cluster meet the successor that a forced start has made
// (core/discovery/split_watch.h), and checks that they do not both go on serving.
//
// The other checks know only the old cluster. So after a while an operator chooses that one: stops
// the successor, and starts the servers again that have yielded.
class SplitMeetings {
 public:
  // `stop` ends a node's process.
  SplitMeetings(WorldState& state, std::function<void(Node&)> stop)
      : state_(state), stop_(std::move(stop)) {}

  // Call when the node has begun to run a successor.
  void begin(Node& successor);

 private:
  void tick(Node& successor, raft::ClusterId id, Instant ends);
  // Returns whether the node lists the successor as a member, and reaches it.
  bool can_know(const Node& node, const Node& successor) const;
  void check_yields(Node& node, const Node& successor);
  void ask(Node& node);
  void undo();
  // Returns the node at the address; null if there is none that this node can reach.
  const Node* reached_at(const Node& node, const std::string& address) const;

  WorldState& state_;
  const std::function<void(Node&)> stop_;
};

}  // namespace anchor::sim
