#pragma once

#include <string>

#include "core/base/result.h"
#include "core/raft/types/configuration.h"
#include "core/storage/recovery.h"

namespace anchor::io {

// Checking and writing data directories without a server.

// Returns an error if the path is not a data directory, may not be read, or is in use by a server.
Result<void> check_accessible(const std::string& directory);

// Returns when the snapshot is durable. Requires: the caller holds the directory.
Result<void> save_snapshot(const std::string& directory, storage::SnapshotMeta meta,
                           kv::Store store);

// Fills an empty directory for the only member of a new cluster, whose state is `store`.
Result<void> write_data_directory(const std::string& directory, raft::ClusterId cluster_id,
                                  const raft::Member& member, kv::Store store);
// Returns whether write_data_directory() has written this state, and no server has led with it.
bool is_unused_copy(const raft::Recovered& recovered);

}  // namespace anchor::io
