#pragma once

#include <optional>
#include <string>

#include "io/monitor/diagnosis.h"
#include "io/monitor/known_cluster.h"

// What to do about a store that is near its quota. The quota counts plain bytes, so the memory may
// hold much more.
namespace anchor::monitor {

// Returns nullopt unless the store is near its quota.
std::optional<Finding> quota_finding(const Cluster& cluster);

// Returns the recommended action. `status` is that of a node whose quota is too small.
std::string quota_remedy(const Cluster& cluster, const Status& status);

}  // namespace anchor::monitor
