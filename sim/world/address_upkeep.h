#pragma once

#include "sim/world/request_desk.h"
#include "sim/world/world_state.h"

namespace anchor::sim {

// Finds nodes that have moved, and registers a node's own address, as the server's shell does.
class AddressUpkeep {
 public:
  AddressUpkeep(WorldState& state, RequestDesk& desk) : state_(state), desk_(desk) {}

  // Does both from time to time, as long as the node's process runs.
  void tend(Node& node);

 private:
  void look_for_members(Node& node);
  void register_address(Node& node);
  bool answers(const Node& asked, const Node& asker) const;

  WorldState& state_;
  RequestDesk& desk_;
};

}  // namespace anchor::sim
