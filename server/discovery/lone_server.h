#pragma once

#include <optional>
#include <string>

#include "core/raft/types/configuration.h"
#include "server/options/options.h"

namespace anchor::server {

// Returns how this server leaves its own cluster for another one and keeps its data: "stop it, run
// 'mv ...". `peers` are addresses to add after --peers; empty if the options have them.
std::string how_to_change_cluster(const Options& options, const std::string& peers);

// Returns a warning if this server is alone in its cluster although --peers names others, for
// example because it was first started without them. The warning has the commands with which the
// server joins them. Returns nullopt for any other server.
std::optional<std::string> lone_server_warning(const Options& options,
                                               const raft::Configuration& configuration);

}  // namespace anchor::server
