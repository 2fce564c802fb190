#pragma once

#include <expected>
#include <string>

#include "cli/command/output.h"
#include "core/storage/snapshot_codec.h"

namespace anchor::cli {

// Reads and verifies a snapshot file, which may be compressed; "-" is standard input. Builds the
// complete state, so it needs as much memory as a server. The file may be one that anchor has
// written in etcd's format.
std::expected<storage::Snapshot, Failure> load_snapshot(const std::string& path,
                                                        const Context& context);

}  // namespace anchor::cli
