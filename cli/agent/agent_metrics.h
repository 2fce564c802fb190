#pragma once

#include <memory>

#include "cli/agent/agent_state.h"
#include "io/net/host_port.h"

namespace anchor::cli::backup {

// Serves /metrics on a thread of its own, as long as the result exists. `meters` must outlive it.
Result<std::shared_ptr<void>> serve_metrics(const io::HostPort& address, const AgentMeters& meters);

}  // namespace anchor::cli::backup
