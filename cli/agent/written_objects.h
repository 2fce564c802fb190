#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "cli/backup/catalog.h"

namespace anchor::cli::backup {

// The sizes of the last objects that this agent has written, to compare the target with.
// Thread-safe.
class WrittenObjects {
 public:
  explicit WrittenObjects(raft::ClusterId cluster_id) : cluster_id_(cluster_id) {}

  void add(SnapshotObject snapshot, std::uint64_t size_bytes);
  void add(SegmentObject segment, std::uint64_t size_bytes);

  // Returns whether the newest snapshot and segment are as they were written. Needs two requests.
  Result<bool> are_newest_intact(ObjectStore& store) const;
  // Returns the name of an object that has another size in the catalog, and forgets all such.
  std::optional<std::string> take_changed(const Catalog& catalog);

 private:
  void remember(const std::string& path, std::uint64_t size_bytes);

  const raft::ClusterId cluster_id_;
  mutable std::mutex mutex_;
  std::map<std::string, std::uint64_t> sizes_;  // by path
  std::optional<SnapshotObject> snapshot_;
  std::optional<SegmentObject> segment_;
};

}  // namespace anchor::cli::backup
