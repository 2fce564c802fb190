#pragma once

#include <vector>

#include "io/monitor/diagnosis.h"
#include "io/monitor/known_cluster.h"

// Stalled disks, and paths that drop large packets. A server behind either runs and answers small
// messages, so its symptoms would be mistaken for a cut network, or for catching up.
namespace anchor::monitor {

std::vector<Finding> obstruction_findings(const Cluster& cluster);
// Returns whether those findings explain why the node lags, or is not heard.
bool is_obstructed(const Cluster& cluster, const Node& node);

}  // namespace anchor::monitor
