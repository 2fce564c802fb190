#pragma once

#include <vector>

#include "io/monitor/diagnosis.h"

namespace anchor::monitor {

// Returns findings on starved processes, long round trips and frequent elections.
std::vector<Finding> slowness_findings(const Cluster& cluster);

}  // namespace anchor::monitor
