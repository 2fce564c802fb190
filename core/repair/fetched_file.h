#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/codec/record_codec.h"
#include "core/raft/types/message.h"
#include "core/storage/snapshot_files.h"

// Keeps what other members have said about an incomplete last commit (doubt.h) across a crash: they
// may not answer again.
//
// The entries cannot go into the log yet. They may be a dead end that a better answer replaces, and
// a write would remove the incomplete commit, which is the doubt's only trace. So they are in a
// file beside the snapshots, which the repair may have fetched too.
//
// The file names the member's boot. Every version counts a new boot before it changes the log, so
// a file with the current boot continues the current log, and any other file is ignored.
namespace anchor::repair {

inline constexpr std::string_view kFetchedFile = "fetched";

struct Fetched {
  raft::LogPosition after{};
  // `after` is a snapshot, and the stored records may end before it.
  bool follows_snapshot = false;
  std::vector<raft::Entry> entries{};
  // The highest committed entry that this member is known to have acknowledged.
  raft::Index acknowledged{};
};

// Replaces the file atomically and durably.
Result<void> store_fetched(storage::SnapshotFiles& files, const codec::StableState& state,
                           const Fetched& fetched);
// Tells the next start that the log with which this process has started lacks an entry that it had
// acknowledged. The file has no entries, so it holds even if the log has changed since.
Result<void> store_known_loss(storage::SnapshotFiles& files, raft::ClusterId cluster_id,
                              const raft::ServerStart& start);
// Returns nullopt if the file is missing, damaged, or of another member or boot.
Result<std::optional<Fetched>> load_fetched(storage::SnapshotFiles& files,
                                            const codec::StableState& state);
// Call when a new boot is durable.
Result<void> remove_fetched(storage::SnapshotFiles& files);

}  // namespace anchor::repair
