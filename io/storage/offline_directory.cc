#include "io/storage/offline_directory.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <utility>

#include "core/storage/snapshot_save.h"
#include "io/storage/lmdb_check.h"
#include "io/storage/log_store.h"

namespace anchor::io {
namespace {

// The position of a written directory's snapshot. Released versions use it too, so it is frozen.
// A configuration at index 1 would mark a bootstrap. A server that is alone after a bootstrap may
// exit when a member of another cluster calls it (Server::refuse_stranger).
constexpr raft::LogPosition kCopyStart{raft::Index(2), raft::Term(1)};

template <typename... Failures>
std::unexpected<Error> as_error(const std::variant<Failures...>& failed) {
  return failure(std::visit([](const auto& each) { return each.message; }, failed));
}

// Keeps servers out of the directory while the result exists.
Result<std::optional<File>> lock_directory(const std::string& directory) {
  Result<std::optional<File>> lock =
      File::open_if_exists(directory + "/LOCK", O_RDONLY | O_NONBLOCK);
  if (lock && *lock && !(*lock)->lock_for_reading())
    return failure("the directory is in use: stop its server first");
  return lock;
}

// Opening a pipe would block, and the hard state is read into memory as a whole.
Result<void> check_file_kinds(const std::filesystem::path& directory) {
  constexpr std::uint64_t kLargestHardStateBytes = 1 << 20;
  std::error_code error;
  if (!is_regular_file(directory / "raft.db", error)) {
    return failure("not a data directory: raft.db: " + (error ? error.message() : "not a file"));
  }
  const std::filesystem::path hard_state = directory / "hardstate";
  if (exists(hard_state, error) && file_size(hard_state, error) > kLargestHardStateBytes) {
    return failure("hardstate was not written by a server");
  }
  return {};
}

Result<storage::StoredMember> read_database(const std::string& directory) {
  const std::string path = directory + "/raft.db";
  const auto found = check_lmdb_file(path, LmdbMetaPages::kLeave);
  if (!found) return as_error(found.error());
  if (found->transaction == 0) return failure("raft.db is empty");
  if (!found->failed_commit) return LogStore::read(directory, path);

  // A meta page needs repair, which is done in a temporary copy.
  const std::unique_ptr<std::FILE,
                        decltype([](std::FILE* file) { static_cast<void>(std::fclose(file)); })>
      temporary(std::tmpfile());
  if (!temporary) return std::unexpected(system_error("cannot create a temporary file", errno));
  const std::string copy = "/proc/self/fd/" + std::to_string(::fileno(temporary.get()));
  std::error_code error;
  std::filesystem::copy_file(path, copy, std::filesystem::copy_options::overwrite_existing, error);
  if (!error) std::filesystem::permissions(copy, std::filesystem::perms(kOwnerOnly), error);
  if (error)
    return std::unexpected(system_error("cannot make a temporary copy of " + path, error.value()));
  if (const auto repaired = check_lmdb_file(copy); !repaired) return as_error(repaired.error());
  return LogStore::read(directory, copy);
}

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

Result<storage::Salvaged> read_data_directory(const std::string& directory) {
  if (const auto plain = check_file_kinds(directory); !plain) return std::unexpected(plain.error());
  const auto lock = lock_directory(directory);
  if (!lock) return std::unexpected(lock.error());
  Result<storage::StoredMember> stored = read_database(directory);
  if (!stored) return failure(storage::cause_of(stored.error()));
  SnapshotFiles snapshots = SnapshotFiles::for_reading(directory);
  return storage::salvage(*std::move(stored), snapshots);
}

Result<void> write_data_directory(const std::string& directory, raft::ClusterId cluster_id,
                                  const raft::Member& member, kv::Store store) {
  const auto locked = DataDirectory::open(directory);
  if (!locked) return as_error(locked.error());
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
