#include "io/storage/offline_directory.h"

#include <memory>
#include <utility>

#include "core/storage/snapshot_save.h"
#include "io/storage/log_store.h"
#include "io/storage/stopped_member.h"

namespace anchor::io {
namespace {

// The position of a written directory's snapshot. Released versions use it too, so it is frozen.
// A configuration at index 1 would mark a bootstrap. A server that is alone after a bootstrap may
// exit when a member of another cluster calls it (Server::refuse_stranger).
constexpr raft::LogPosition kCopyStart{raft::Index(2), raft::Term(1)};

}  // namespace

Result<void> save_snapshot(const std::string& directory, storage::SnapshotMeta meta,
                           kv::Store store) {
  Result<SnapshotFiles> files = SnapshotFiles::open(directory);
  if (!files) return std::unexpected(files.error());
  storage::SnapshotSave save(*files, std::move(meta), std::move(store));
  while (true) {
    const auto saved = save.step();
    if (!saved) return std::unexpected(saved.error());
    if (*saved) return {};
  }
}

Result<void> check_accessible(const std::string& directory) {
  bool has_files = false;
  for (const char* name : {"/raft.db", "/raft.wal", "/hardstate", "/snapshots"}) {
    const auto file = File::open_if_exists(directory + name, O_RDONLY | O_NONBLOCK);
    if (!file) return std::unexpected(file.error());
    has_files |= file->has_value();
  }
  if (!has_files) return failure("not a data directory: it does not exist, or has no raft.db");
  const auto lock = lock_directory(directory);
  return lock ? Result<void>() : std::unexpected(lock.error());
}

Result<void> write_data_directory(const std::string& directory, raft::ClusterId cluster_id,
                                  const raft::Member& member, kv::Store store) {
  const auto locked = DataDirectory::open(directory);
  if (!locked)
    return failure(std::visit([](const auto& each) { return each.message; }, locked.error()));
  const raft::PersistBatch note{
      .id = {},
      .features = raft::FeatureNote{store.settings().feature_level,
                                    store.access().enabled() ? kCopyStart.index : raft::Index()}};
  Result<void> saved = save_snapshot(directory,
                                     {.cluster_id = cluster_id,
                                      .position = kCopyStart,
                                      .configuration_index = kCopyStart.index,
                                      .configuration = std::make_shared<const raft::Configuration>(
                                          raft::founding_configuration({member}))},
                                     std::move(store));
  if (!saved) return saved;
  // This also opens the directory as a server does, and so verifies the snapshot.
  const auto opened = LogStore::create(*locked,
                                       {.cluster_id = cluster_id,
                                        .self = member.peer(),
                                        .boot = {},
                                        .hard_state = {.term = kCopyStart.term, .vote = {}}},
                                       {});
  if (!opened) return std::unexpected(opened.error());
  if (opened->damaged_snapshots.empty()) return opened->store->commit(std::span(&note, 1));
  return failure("the written snapshot cannot be read back: " +
                 opened->damaged_snapshots.front().reason);
}

// Other snapshots need a leader to commit their entries, and each leader has a later term.
bool is_unused_copy(const raft::Recovered& recovered) {
  return recovered.hard_state.term == kCopyStart.term && !recovered.snapshots.empty() &&
         recovered.base.index == kCopyStart.index && recovered.last_index() == kCopyStart.index &&
         recovered.base_configuration->members.size() == 1;
}

}  // namespace anchor::io
