#pragma once

#include <expected>
#include <string>

#include "cli/output.h"
#include "core/storage/snapshot_codec.h"

namespace anchor::cli {

// Reads and verifies a snapshot file; "-" is standard input. Builds the complete state, so it needs
// as much memory as a server.
std::expected<storage::Snapshot, Failure> load_snapshot(const std::string& path,
                                                        const Context& context);

}  // namespace anchor::cli
