#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/backup/object_codec.h"
#include "cli/backup/object_names.h"

namespace anchor::cli::backup {

// A snapshot, and the log that follows it without a gap. Each of its revisions can be restored.
struct Span {
  std::vector<SnapshotObject> snapshots{};  // ascending; at least one
  std::vector<SegmentObject> segments{};    // ascending; they may overlap
  std::uint64_t last_index = 0;
  Reached end{};

  std::uint64_t size_bytes() const;
  // Returns the first whole second that selects this span.
  std::uint64_t first_ms() const { return (snapshots.front().time_ms + 999) / 1000 * 1000; }
  // Returns the last time that can be restored. For a snapshot without a log, that is its second.
  std::uint64_t last_ms() const { return end.time_ms > 0 ? std::max(end.time_ms, first_ms()) : 0; }
};

// The objects of one cluster's backup. Those that have expired are set apart.
struct Catalog {
  raft::ClusterId cluster_id;
  std::vector<SnapshotObject> snapshots{};
  std::vector<SegmentObject> segments{};
  std::optional<ClaimObject> claim{};
  std::vector<JumpObject> jumps{};
  // The newest KeptObject, and its lines.
  std::uint64_t expired_index = 0;
  std::vector<std::string> kept{};
  // The paths of the snapshots, KeptObjects and JumpObjects that wait to be removed.
  std::vector<std::string> expired{};
  // The log up to this entry was not listed.
  std::uint64_t unlisted_index = 0;

  // Returns the name in the store of something in the first layout's folder.
  std::string path(const std::string& name) const { return cluster_folder(cluster_id) + name; }
  // Returns the cluster's folder, with all layouts.
  std::string folder() const;
  // Returns the spans, the oldest first.
  std::vector<Span> spans() const;
  // Describes the objects that other objects prove to have existed, and that have not expired.
  std::vector<std::string> missing() const;
  // Returns the last entry that any object has or names.
  std::uint64_t last_known_index() const;
  // Returns whether the snapshot that replaces the expired objects is there.
  bool has_base() const;
  // Returns the highest revision that the cluster is known to have had.
  std::uint64_t highest_revision() const;
  // Returns an error if the archive's keys, or its lack of one, do not fit all objects.
  Result<void> check_key(const Archive& archive) const;
  // Does the same, but accepts that some of the encrypted objects have other keys.
  Result<void> check_some_key(const Archive& archive) const;
};

// Returns the content of a KeptObject.
std::string kept_text(const std::vector<std::string>& names);

Result<std::vector<raft::ClusterId>> list_clusters(ObjectStore& store);
// Needs few requests, also if old claims were never removed. `known` is the number of a claim that
// was there before, or zero.
Result<std::optional<ClaimObject>> newest_claim(ObjectStore& store, raft::ClusterId cluster_id,
                                                std::uint64_t known = 0);

Result<Catalog> read_catalog(ObjectStore& store, raft::ClusterId cluster_id);
// Leaves out most of the log before the newest snapshot, so its size does not depend on the
// backup's age. Only the end of the last span is right.
Result<Catalog> read_recent_catalog(ObjectStore& store, raft::ClusterId cluster_id);
// Returns the catalogs of all clusters. Fails if one of them has a layout of a later version.
Result<std::vector<Catalog>> read_catalogs(ObjectStore& store);
// Returns why another cluster's backup must not begin in this archive, or nullopt if it may. Fails
// if the store cannot be read.
Result<std::optional<Error>> objection_to_new_folder(const Archive& archive);

}  // namespace anchor::cli::backup
