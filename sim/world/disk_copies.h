#pragma once

#include <optional>

#include "sim/world/processes.h"
#include "sim/world/world_state.h"

namespace anchor::sim {

// Runs a process with a copy of another node's disk.
class DiskCopies {
 public:
  DiskCopies(WorldState& state, Processes& processes);

  // Requires: the node has a disk, and no copy runs.
  void copy(const Node& node) { copied_.emplace(node.disk->durable_copy()); }
  // Returns whether every other member knows of progress that the copied member made after the
  // copy. A process that runs with the copy must then have no effect.
  bool known_outdated() const;
  // Requires: known_outdated().
  void start_copy(const StartCopy& start);
  // Requires: as copy().
  void start_clone(const Node& node, Lasting lasts);
  bool clone_runs() const { return state_.copy.up() && state_.copy.is_clone; }
  void end();

 private:
  Node& original();
  void start(const Node& original, std::string address, Lasting lasts);

  WorldState& state_;
  Processes& processes_;
  std::optional<Disk> copied_;
};

}  // namespace anchor::sim
