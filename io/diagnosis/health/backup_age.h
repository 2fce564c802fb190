#pragma once

#include <vector>

#include "io/diagnosis/health/known_cluster.h"
#include "io/diagnosis/health/verdict.h"

// The age of a cluster's continuous backups, as operators see it.
namespace anchor::monitor {

// Returns each target as the node with its most recent report shows it. Those that are behind come
// first.
std::vector<Backup> backups_of(const Cluster& cluster);

// Describes a backup in one line. Only one that is behind has a warning's tone and a next step.
Finding backup_finding(const Backup& backup);

}  // namespace anchor::monitor
