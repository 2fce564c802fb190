#pragma once

#include <vector>

#include "sim/world/witness.h"

namespace anchor::sim {

// Checks that the work for one client costs no other client its watch.
class NeighbourChecks final : public Witness {
 public:
  void stepping(const Node& node, const std::vector<Input>& inputs) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;

 private:
  kv::Revision revision_;  // before the current step
};

}  // namespace anchor::sim
