#pragma once

#include <vector>

#include "io/diagnosis/health/verdict.h"

namespace anchor::monitor {

// Returns findings on stalled disks, and on paths that drop large packets. A server behind either
// runs and answers small messages, so its symptoms would be mistaken for a cut network, or for
// catching up.
std::vector<Finding> obstruction_findings(const Cluster& cluster);
// Returns whether those findings explain why the node lags, or is not heard.
bool is_obstructed(const Cluster& cluster, const Node& node);

// Returns findings on starved processes, long round trips and frequent elections.
std::vector<Finding> slowness_findings(const Cluster& cluster);

}  // namespace anchor::monitor
