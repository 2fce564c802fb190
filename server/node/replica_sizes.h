#pragma once

#include <cstdint>

#include "core/replica/replica_state.h"
#include "io/system/memory_budget.h"
#include "server/options/options.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Returns the options of a replica. The sizes of its log, its queues and a
// new cluster's data are fitted to the memory and to the volume of the data directory.
ReplicaOptions fitting_replica_options(const Options& options, const io::MemoryBudget& memory,
                                       Log& log);

// Returns roughly how large the state in a data directory is, without reading it.
std::uint64_t stored_state_bytes(const std::string& directory);

}  // namespace anchor::server
