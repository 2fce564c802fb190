#include "io/storage/file_keeper.h"

#include <utility>

#include "core/storage/snapshot_directory.h"

namespace anchor::io {
namespace {

// Also precedes the first attempt: the program that deletes the files may still be at work.
constexpr Duration kPauseBeforeAttempt = 200ms;
constexpr Duration kPauseAfterFailedAttempt = 1s;

}  // namespace

void FileKeeper::need_snapshot(std::optional<raft::LogPosition> position) {
  const std::lock_guard lock(state_mutex_);
  snapshot_ = position;
}

std::optional<raft::LogPosition> FileKeeper::needed_snapshot() const {
  const std::lock_guard lock(state_mutex_);
  return snapshot_;
}

FileKeeper::Loss FileKeeper::loss() const {
  const std::lock_guard lock(state_mutex_);
  return loss_;
}

void FileKeeper::publish(Loss loss) {
  const std::lock_guard lock(state_mutex_);
  loss_ = std::move(loss);
}

Result<void> FileKeeper::commit(std::span<const raft::PersistBatch> batches) {
  std::unique_lock lock(disk_mutex_);
  Result<void> done = wait_for_files(lock);
  if (done) done = store_.commit(batches);
  // Only a check after the sync shows that the sync went to a file that still has its name.
  if (done) done = check();
  return done ? wait_for_files(lock) : done;
}

Result<void> FileKeeper::look() {
  const std::unique_lock lock(disk_mutex_, std::try_to_lock);
  return lock ? check() : Result<void>();
}

Result<void> FileKeeper::finish(const Save& save) {
  const std::lock_guard lock(disk_mutex_);
  finished_ = true;
  wakes_.notify_all();
  Result<void> done = check();
  if (done && next_attempt_) done = write_again();
  if (done && loss().snapshot) {
    const Result<raft::LogPosition> saved = save();
    if (saved) need_snapshot(*saved);
    done = write_again();
  }
  return done && next_attempt_ ? stopped_incomplete() : done;
}

Result<void> FileKeeper::wait_for_files(std::unique_lock<std::mutex>& lock) {
  while (next_attempt_) {
    if (finished_) return stopped_incomplete();
    wakes_.wait_for(lock, kPauseBeforeAttempt);
    TRY(check());
  }
  return {};
}

std::unexpected<Error> FileKeeper::stopped_incomplete() const {
  return failure(
      "stopped before the vanished files of " + directory_.path() +
      " could be written again: writes that no other member and no backup has may be lost");
}

// Without a snapshot, returns a path of the folder that needs the right to enter it.
std::string FileKeeper::path_of(std::optional<raft::LogPosition> snapshot) const {
  return directory_.path_of("snapshots/") + (snapshot ? storage::snapshot_name(*snapshot) : ".");
}

std::string FileKeeper::missing_file() const {
  if (directory_.lock_is_lost())
    return directory_.is_at_its_path() ? directory_.path_of("LOCK") : directory_.path();
  if (std::string path = store_.missing_file(); !path.empty()) return path;
  if (std::string path = guards_.missing_file(); !path.empty()) return path;
  while (true) {
    const std::optional<raft::LogPosition> snapshot = needed_snapshot();
    const FilePlace place(path_of(snapshot));
    if (!place.is_lost()) return {};
    // Otherwise a newer snapshot has just replaced this one.
    if (snapshot == needed_snapshot()) return place.path();
  }
}

Result<void> FileKeeper::check() {
  if (next_attempt_) return Clock::now() < *next_attempt_ ? Result<void>() : write_again();
  std::string path = missing_file();
  if (path.empty()) {
    // If the file stays, the next start only asks the other members once more.
    if (caught_up_.load(std::memory_order_relaxed) && guards_.release(kUnconfirmedCommitFile))
      static_cast<void>(directory_.remove_file(kUnconfirmedCommitFile));
    return {};
  }
  next_attempt_ = Clock::now() + kPauseBeforeAttempt;
  publish({.number = loss().number + 1, .lasts = true, .path = std::move(path)});
  return {};
}

Result<void> FileKeeper::write_again() {
  directory_.follow_moved(store_.database_file());
  Result<void> done =
      directory_.lock_is_lost() ? directory_.lock_again(store_.database_file()) : Result<void>();
  // A crash must not leave the database without them.
  if (done) done = guards_.write_missing_files();
  if (done) {
    done = store_.write_missing_files();
    if (!done && done.error().kind != Error::Kind::kMissing) return done;
  }
  const std::optional<raft::LogPosition> snapshot = needed_snapshot();
  const bool lacks_snapshot = FilePlace(path_of(snapshot)).is_lost();
  if (done) {
    // Syncs both folders, also for a file that an operator has moved back.
    Result<SnapshotFiles> folder = SnapshotFiles::open(directory_.path());
    done = folder ? folder->sync_directory() : std::unexpected(folder.error());
  }
  Loss now = loss();
  now.failure = done ? "" : done.error().message;
  now.snapshot = done && lacks_snapshot ? snapshot : std::nullopt;
  now.lasts = !done || now.snapshot || !missing_file().empty();
  // Until now, the old files were the only complete ones. With the next commit, they are outdated.
  if (!now.lasts) {
    now.old_files = directory_.mark_abandoned();
    // An operator who moves the old files back brings their mark along.
    static_cast<void>(directory_.remove_file(kOutdatedFile));
  }
  next_attempt_.reset();
  if (now.lasts)
    next_attempt_ = Clock::now() + (done ? kPauseBeforeAttempt : kPauseAfterFailedAttempt);
  publish(std::move(now));
  return {};
}

}  // namespace anchor::io
