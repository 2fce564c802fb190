#pragma once

#include <vector>

#include "sim/checks/cluster_checker.h"
#include "sim/world/simulated_node.h"

namespace anchor::sim {

// Checks whether a server that is restored from an earlier backup could start now, if some of the
// nodes ran and knew no leader. It must be refused exactly if they form a quorum with it. The start
// is only rehearsed: real ones are rare, and hardly ever meet servers with other members than
// theirs. Call after each step.
void check_first_starts(const std::vector<Node>& nodes, const ClusterChecker& checker,
                        const Output& output);

}  // namespace anchor::sim
