#pragma once

#include <string>

#include "core/base/result.h"
#include "core/raft/types/configuration.h"
#include "core/storage/recovery.h"
#include "io/storage/log_store.h"

namespace anchor::io {

// Checking and writing data directories without a server.

// Returns an error if the path is not a data directory, may not be read, or is in use by a server.
Result<void> check_accessible(const std::string& directory);

// Returns when the snapshot is durable. Requires: the caller holds the directory.
Result<void> save_snapshot(const std::string& directory, storage::SnapshotMeta meta,
                           kv::Store store);

// How many revisions, lease ids and session ids a restored or recovered cluster skips by default.
// Clients may have seen newer ones than its data has.
inline constexpr std::uint64_t kRecoveryGap = 1'000'000'000;

// Makes the directory that of a member of a cluster that is made from existing data, and opens it.
// A state below kv::kLowestLevel is raised. After a crash the directory is a member's completely,
// or has only the snapshot. Requires: it holds no member's state.
Result<OpenedLogStore> create_first_member(const DataDirectory& directory,
                                           raft::ClusterId cluster_id, raft::Configuration members,
                                           const raft::ServerId& self, kv::Store store);
// Removes what an interrupted call has left. Requires: the directory holds no member's state.
Result<void> remove_first_snapshot(const DataDirectory& directory);

// Fills an empty directory for the only member of a new cluster, whose state is `store`.
Result<void> write_data_directory(const std::string& directory, raft::ClusterId cluster_id,
                                  const raft::Member& member, kv::Store store,
                                  bool accepts_hosts = false);

}  // namespace anchor::io
