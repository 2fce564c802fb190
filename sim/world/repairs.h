#pragma once

#include <functional>
#include <optional>

#include "core/start/start_plan.h"
#include "sim/world/world_state.h"

namespace anchor::sim {

// Lets processes with a damaged disk ask the others for help (core/repair/repair.h), and lets
// running ones find their damage.
class Repairs {
 public:
  // Starts the node's replica. The mends are nullopt if the disk has a new log.
  using Boot = std::function<void(Node&, const std::optional<repair::Mends>&)>;
  Repairs(WorldState& state, Boot boot) : state_(state), boot_(std::move(boot)) {}

  // Gives the node a repair. `cause` says why its disk could not be loaded.
  start::DamagedMember examine(Node& node, const Error& cause);
  // Continues the repair until it is over.
  void step(Node& node);
  // Carries out its outcome. Requires: it has one.
  void finish(Node& node);
  // Call when the disk of a running node was damaged.
  void scrub_later(Node& node);

 private:
  void ask(Node& node, const repair::Repair::Call& call);
  Result<repair::Answer> answer(Node& asked, const repair::Question& question);
  Duration delay(const Node& node);

  WorldState& state_;
  const Boot boot_;
};

}  // namespace anchor::sim
