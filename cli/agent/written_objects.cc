#include "cli/agent/written_objects.h"

#include <algorithm>
#include <utility>

namespace anchor::cli::backup {
namespace {

template <typename Object>
Result<bool> is_intact(ObjectStore& store, raft::ClusterId cluster_id, const char* folder,
                       const std::optional<Object>& object) {
  if (!object) return true;
  const auto found =
      TRY(list_objects<Object>(store, cluster_folder(cluster_id, object->layout) + folder,
                               numbered(object->position(), object->position() + 1)));
  return std::ranges::any_of(found, [&](const Object& each) {
    return each.name() == object->name() && each.size_bytes == object->size_bytes;
  });
}

}  // namespace

// The oldest segments sort first.
void WrittenObjects::remember(const std::string& path, std::uint64_t size_bytes) {
  constexpr std::size_t kMostObjects = 10'000;
  sizes_[path] = size_bytes;
  if (sizes_.size() > kMostObjects) sizes_.erase(sizes_.begin());
}

void WrittenObjects::add(SnapshotObject snapshot, std::uint64_t size_bytes) {
  const std::lock_guard lock(mutex_);
  remember(path_of(cluster_id_, snapshot), size_bytes);
  snapshot_.emplace(std::move(snapshot)).size_bytes = size_bytes;
  // The snapshot replaces the log before it, which may expire.
  segment_.reset();
}

void WrittenObjects::add(SegmentObject segment, std::uint64_t size_bytes) {
  const std::lock_guard lock(mutex_);
  remember(path_of(cluster_id_, segment), size_bytes);
  segment_.emplace(std::move(segment)).size_bytes = size_bytes;
}

Result<bool> WrittenObjects::are_newest_intact(ObjectStore& store) const {
  std::unique_lock lock(mutex_);
  const auto [snapshot, segment] = std::pair(snapshot_, segment_);
  lock.unlock();
  Result<bool> intact = is_intact(store, cluster_id_, kSnapshotFolder, snapshot);
  return intact == true ? is_intact(store, cluster_id_, kLogFolder, segment) : intact;
}

std::optional<std::string> WrittenObjects::take_changed(const Catalog& catalog) {
  const std::lock_guard lock(mutex_);
  std::optional<std::string> changed;
  const auto compare = [&](const auto& object) {
    const auto written = sizes_.find(path_of(cluster_id_, object));
    if (written == sizes_.end() || written->second == object.size_bytes) return;
    changed = written->first;
    sizes_.erase(written);
  };
  std::ranges::for_each(catalog.snapshots, compare);
  std::ranges::for_each(catalog.segments, compare);
  return changed;
}

}  // namespace anchor::cli::backup
