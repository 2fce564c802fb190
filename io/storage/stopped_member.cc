#include "io/storage/stopped_member.h"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <utility>

#include "io/storage/lmdb_check.h"
#include "io/storage/member_loading.h"

namespace anchor::io {
namespace {

template <typename... Failures>
std::unexpected<Error> as_error(const std::variant<Failures...>& failed) {
  return failure(std::visit([](const auto& each) { return each.message; }, failed));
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
  if (!found->failed_commit) return read_stored_member(directory, path);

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
  return read_stored_member(directory, copy);
}

}  // namespace

Result<std::optional<File>> lock_directory(const std::string& directory) {
  Result<std::optional<File>> lock =
      File::open_if_exists(directory + "/LOCK", O_RDONLY | O_NONBLOCK);
  if (lock && *lock && !(*lock)->lock_for_reading())
    return failure("the directory is in use: stop its server first");
  return lock;
}

Result<StoppedMember> StoppedMember::open(const std::string& directory) {
  TRY(check_file_kinds(directory));
  auto lock = TRY(lock_directory(directory));
  Result<StoppedMember> member = open_locked(directory);
  if (member) member->lock = std::move(lock);
  return member;
}

Result<StoppedMember> StoppedMember::open_locked(const std::string& directory) {
  TRY(check_file_kinds(directory));
  Result<storage::StoredMember> stored = read_database(directory);
  if (!stored) return failure(storage::cause_of(stored.error()));
  SnapshotFiles snapshots = SnapshotFiles::for_reading(directory);
  TRY(repair::add_fetched(*stored, snapshots));
  return StoppedMember{std::nullopt, *std::move(stored), std::move(snapshots)};
}

}  // namespace anchor::io
