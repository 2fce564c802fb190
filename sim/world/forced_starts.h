#pragma once

#include <optional>
#include <string>

#include "sim/world/world_state.h"

namespace anchor::sim {

// Lets processes with --force-new-cluster ask the old members (core/start/forced_start.h). If the
// flag acts, the old cluster goes on as if the node had lost its disk. The successor only tells
// other forced starts that it exists.
class ForcedStarts {
 public:
  explicit ForcedStarts(WorldState& state) : state_(state) {}

  // Requires: the node's plan is start::Force.
  void begin(Node& node, storage::Salvaged data, const start::Options& options);

 private:
  void ask_all(Node& node);
  void ask(Node& node, const std::string& address);
  void end_round(Node& node);
  Duration delay(const Node& node);

  WorldState& state_;
};

}  // namespace anchor::sim
