#pragma once

#include <functional>
#include <optional>

#include "sim/world/world_state.h"

namespace anchor::sim {

// Lets processes with a damaged disk ask the others for help (core/repair/repair.h), and lets
// running ones find their damage.
class Repairs {
 public:
  // Starts the node's replica. The mends are nullopt if the disk has a new log.
  using Boot = std::function<void(Node&, const std::optional<repair::Mends>&)>;
  Repairs(WorldState& state, Boot boot) : state_(state), boot_(std::move(boot)) {}

  // Call when the node's disk has not booted.
  void begin(Node& node);
  // Call when the disk of a running node was damaged.
  void scrub_later(Node& node);

 private:
  void step(Node& node);
  void ask(Node& node, const repair::Repair::Call& call);
  Result<repair::Answer> answer(Node& asked, const repair::Question& question);
  void finish(Node& node);
  Duration delay(const Node& node);

  WorldState& state_;
  const Boot boot_;
};

}  // namespace anchor::sim
