#pragma once

#include <cstddef>
#include <map>

#include "sim/checks/cluster_checker.h"
#include "sim/world/witness.h"

namespace anchor::sim {

// Checks that --force-new-cluster acts only when it is new and needed, and keeps all that its
// server has stored.
class ForceChecks final : public Witness {
 public:
  explicit ForceChecks(const ClusterChecker& checker) : checker_(checker) {}

  void repairing(const Node& node) override;
  void booted(const Node& node, const codec::StableState& stored) override;
  void forced(const Node& node) override;

 private:
  const ClusterChecker& checker_;
  // By node: whether its last start certainly had the flag.
  std::map<std::size_t, bool> had_flag_;
};

}  // namespace anchor::sim
