#include "io/storage/offline_directory.h"

#include <filesystem>
#include <memory>
#include <utility>

#include "core/start/directory_contents.h"
#include "core/storage/snapshot_directory.h"
#include "core/storage/snapshot_save.h"
#include "io/storage/stopped_member.h"

namespace anchor::io {

using start::kCopyStart;

Result<void> save_snapshot(const std::string& directory, storage::SnapshotMeta meta,
                           kv::Store store) {
  TRY(storage::check_level_for_snapshot(store));
  SnapshotFiles files = TRY(SnapshotFiles::open(directory));
  storage::SnapshotSave save(files, std::move(meta), std::move(store));
  while (true) {
    const auto saved = TRY(save.step());
    if (saved) return {};
  }
}

Result<void> check_accessible(const std::string& directory) {
  bool has_files = false;
  for (const char* name : {"/raft.db", "/raft.wal", "/hardstate", "/snapshots"}) {
    const auto file = TRY(File::open_if_exists(directory + name, O_RDONLY | O_NONBLOCK));
    has_files |= file.has_value();
  }
  if (!has_files) return failure("not a data directory: it does not exist, or has no raft.db");
  const auto lock = lock_directory(directory);
  return lock ? Result<void>() : std::unexpected(lock.error());
}

Result<OpenedLogStore> create_first_member(const DataDirectory& directory,
                                           raft::ClusterId cluster_id, raft::Configuration members,
                                           const raft::ServerId& self, kv::Store store) {
  store.raise_to_lowest_level();
  const raft::FeatureNote features{store.settings().feature_level,
                                   store.access().enabled() ? kCopyStart.index : raft::Index()};
  const codec::StableState initial{.cluster_id = cluster_id,
                                   .self = members.find(self)->peer(),
                                   .boot = {},
                                   .hard_state = {.term = kCopyStart.term, .vote = {}}};
  const Result<void> saved = save_snapshot(
      directory.path(),
      {.cluster_id = cluster_id,
       .position = kCopyStart,
       .configuration_index = kCopyStart.index,
       .configuration = std::make_shared<const raft::Configuration>(std::move(members))},
      std::move(store));
  if (!saved) return std::unexpected(saved.error());
  // This also opens the directory as a server does, and so verifies the snapshot.
  auto opened = LogStore::create(directory, initial, {}, features);
  if (!opened || opened->damaged_snapshots.empty()) return opened;
  return failure("the written snapshot cannot be read back: " +
                 opened->damaged_snapshots.front().reason);
}

Result<void> remove_first_snapshot(const DataDirectory& directory) {
  const std::string folder = directory.path_of("snapshots");
  std::error_code error;
  if (!std::filesystem::is_directory(folder, error)) return {};
  for (const std::string& name :
       {storage::snapshot_name(kCopyStart), storage::unfinished_snapshot_name(kCopyStart)}) {
    std::filesystem::remove(std::filesystem::path(folder) / name, error);
    if (error) return std::unexpected(system_error("cannot empty " + folder, error.value()));
  }
  return sync_directory(folder);
}

Result<void> write_data_directory(const std::string& directory, raft::ClusterId cluster_id,
                                  const raft::Member& member, kv::Store store, bool accepts_hosts) {
  const auto locked = DataDirectory::open(directory);
  if (!locked)
    return failure(std::visit([](const auto& each) { return each.message; }, locked.error()));
  raft::Configuration members = raft::founding_configuration({member});
  members.accepts_hosts = accepts_hosts;
  const auto opened =
      create_first_member(*locked, cluster_id, std::move(members), member.id, std::move(store));
  return opened ? Result<void>() : std::unexpected(opened.error());
}

}  // namespace anchor::io
