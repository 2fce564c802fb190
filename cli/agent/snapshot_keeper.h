#pragma once

#include <stop_token>

#include "cli/agent/backup_progress.h"
#include "cli/agent/claim.h"

namespace anchor::cli::backup {

// Stores a snapshot whenever one is due, and removes what has expired, until `stop` is requested.
// Does neither while the claim does not hold: then the store fails, or another agent works.
void keep_snapshots(AgentState& agent, raft::ClusterId cluster_id, Progress& progress,
                    const Claim& claim, const std::stop_token& stop);

}  // namespace anchor::cli::backup
