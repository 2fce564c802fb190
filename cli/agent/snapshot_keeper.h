#pragma once

#include <stop_token>

#include "cli/agent/upkeep.h"

namespace anchor::cli::backup {

// Stores a snapshot whenever one is due, and does the upkeep in between, until `stop` is requested.
void keep_snapshots(const Work& work, const std::stop_token& stop);

}  // namespace anchor::cli::backup
