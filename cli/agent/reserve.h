#pragma once

#include <string>
#include <string_view>

#include "cli/agent/agent_state.h"
#include "core/raft/types/raft_types.h"

// Expiry is declared before anything is deleted, so a full target needs room before it can get any.
// The reserve is a small object without meaning, which the agent gives up for that.
namespace anchor::cli::backup {

// Writes the reserve if it is missing.
Result<void> keep_reserve(ObjectStore& store, raft::ClusterId cluster_id);

// Writes an object on which expiry depends. If that is refused, removes the reserve and tries
// again.
Result<void> write_with_reserve(AgentState& agent, raft::ClusterId cluster_id,
                                const std::string& name, std::string_view bytes);

}  // namespace anchor::cli::backup
