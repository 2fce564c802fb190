#pragma once

#include <expected>
#include <stop_token>

#include "cli/agent/agent_state.h"
#include "cli/process/failure.h"

namespace anchor::cli::backup {

// Backs up the cluster at the endpoints until `stop` is requested, or waits while another agent
// does. It outlasts any outage of the cluster or the store, and fails only if an operator must act:
// access is denied, or the backup has another key or another history.
std::expected<void, Failure> run_agent(AgentState& agent, const std::stop_token& stop);

}  // namespace anchor::cli::backup
