#include "io/storage/state_replacement.h"

#include <filesystem>
#include <system_error>
#include <vector>

#include "io/storage/disk_reserve.h"

namespace anchor::io {
namespace {

// The replacement is decided when the first folder gets the name of the second. In it are the new
// files, and a folder that collects the old ones, and then moves out.
constexpr std::string_view kUnfinishedReplacement = "replacement.tmp";
constexpr std::string_view kReplacement = "replacement";
constexpr std::string_view kReplacedFiles = "old";
constexpr std::string_view kKeptPrefix = "before-recovery-";

Result<void> done_unless(const std::error_code& error, const std::filesystem::path& path) {
  if (!error) return {};
  return std::unexpected(system_error("cannot change " + path.string(), error.value()));
}

Result<void> remove_folder(const std::filesystem::path& folder) {
  std::error_code error;
  remove_all(folder, error);
  return done_unless(error, folder);
}

Result<void> move_old_files(const DataDirectory& directory, const std::filesystem::path& to) {
  for (const char* name :
       {"raft.db", "raft.db-lock", "raft.wal", "hardstate", "snapshots", "commit-unconfirmed"}) {
    const std::string from = directory.path_of(name);
    std::error_code error;
    const bool is_there = std::filesystem::exists(from, error);
    Result<void> moved = is_there ? rename_durably(from, to / name) : done_unless(error, from);
    if (!moved) return moved;
  }
  return rename_durably(to, unused_path(directory.path_of(kKeptPrefix), 1));
}

}  // namespace

Result<std::string> replace_state(const DataDirectory& directory,
                                  const std::function<Result<void>(const std::string&)>& fill) {
  const std::filesystem::path unfinished = directory.path_of(kUnfinishedReplacement);
  std::string kept = unused_path(directory.path_of(kKeptPrefix), 1);
  // The old files stay, so the disk must hold the data twice.
  release_reserve(directory.path());
  Result<void> done = fill(unfinished);
  std::error_code error;
  // The directory's own lock file stays.
  if (done) remove(unfinished / "LOCK", error);
  if (done && !error) create_directory(unfinished / kReplacedFiles, error);
  if (done) done = done_unless(error, unfinished);
  if (done) done = sync_directory(unfinished);
  if (done) done = rename_durably(unfinished, directory.path_of(kReplacement));
  // After a failure, this removes the unfinished files.
  const Result<void> finished = finish_replacement(directory);
  if (!done || !finished) return std::unexpected((done ? finished : done).error());
  return kept;
}

bool has_replacement(const std::string& directory) {
  return has_entry(directory, kReplacement) || has_entry(directory, kUnfinishedReplacement);
}

Result<void> finish_replacement(const DataDirectory& directory) {
  const std::filesystem::path folder = directory.path_of(kReplacement);
  std::error_code error;
  if (std::filesystem::exists(directory.path_of(kUnfinishedReplacement), error))
    return remove_folder(directory.path_of(kUnfinishedReplacement));
  if (!exists(folder, error)) return done_unless(error, folder);
  if (exists(folder / kReplacedFiles, error)) {
    TRY(move_old_files(directory, folder / kReplacedFiles));
  }
  std::vector<std::string> names;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    names.push_back(at->path().filename());
  }
  Result<void> done = done_unless(error, folder);
  for (const std::string& name : names) {
    if (done) done = rename_durably(folder / name, directory.path_of(name));
  }
  if (done) done = remove_folder(folder);
  return done ? sync_directory(directory.path()) : done;
}

}  // namespace anchor::io
