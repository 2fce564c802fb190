#pragma once

#include <optional>
#include <string>

#include "sim/world/split_meetings.h"
#include "sim/world/world_state.h"

namespace anchor::sim {

// Returns what the node tells others about itself; nullopt if it does not answer.
std::optional<Standing> standing_of(const Node& node);

// Lets processes with --force-new-cluster ask the old members (core/start/forced_start.h). If the
// flag acts, the old cluster goes on as if the node had lost its disk. The successor only tells
// other servers that it exists.
class ForcedStarts {
 public:
  ForcedStarts(WorldState& state, SplitMeetings& meetings) : state_(state), meetings_(meetings) {}

  // Requires: the node's plan is start::Force.
  void begin(Node& node, storage::Salvaged data, const start::Options& options);

 private:
  void ask_all(Node& node);
  void ask(Node& node, const std::string& address);
  void end_round(Node& node);
  Duration delay(const Node& node);

  WorldState& state_;
  SplitMeetings& meetings_;
};

}  // namespace anchor::sim
