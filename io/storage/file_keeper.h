#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <span>
#include <string>

#include "io/storage/data_directory.h"
#include "io/storage/log_store.h"
#include "io/storage/start_guards.h"

namespace anchor::io {

// Notices when files that the next start needs have vanished, and writes them again. Until they
// are back, no commit returns, so Raft sees a stalled disk. Only the replica can replace a
// snapshot: this class says when that is due. Any thread may call it. After an error, the process
// must end.
class FileKeeper {
 public:
  // The latest case of vanished files.
  struct Loss {
    std::uint64_t number = 0;  // zero if there has been none
    bool lasts = false;
    std::string path{};     // of the first file that was missed
    std::string failure{};  // of the last attempt to write the files
    // Set if all else is back, and only this snapshot is missing.
    std::optional<raft::LogPosition> snapshot{};
    // When the loss is over: what has become of files that were moved away; else empty.
    std::string old_files{};
  };
  // Saves a snapshot, and returns its position.
  using Save = std::function<Result<raft::LogPosition>()>;

  // Both must outlive this object.
  FileKeeper(DataDirectory& directory, LogStore& store) : directory_(directory), store_(store) {}

  // These three never wait for the disk.
  void need_snapshot(std::optional<raft::LogPosition> position);
  Loss loss() const;
  // The member has stored all that its leader has committed, so kUnconfirmedCommitFile can go.
  void note_caught_up() { caught_up_.store(true, std::memory_order_relaxed); }

  // Does LogStore::commit(), and returns when the next start would find the batches.
  Result<void> commit(std::span<const raft::PersistBatch> batches);
  // Checks the files unless a commit does so. Call several times a second.
  Result<void> look();
  // Makes a last attempt before the process ends. Afterwards, commits fail instead of waiting.
  Result<void> finish(const Save& save);

 private:
  using Clock = std::chrono::steady_clock;

  std::optional<raft::LogPosition> needed_snapshot() const;
  std::string path_of(std::optional<raft::LogPosition> snapshot) const;
  std::string missing_file() const;
  void publish(Loss loss);
  Result<void> check();
  Result<void> write_again();
  Result<void> wait_for_files(std::unique_lock<std::mutex>& lock);
  std::unexpected<Error> stopped_incomplete() const;

  std::mutex disk_mutex_;  // held while these are used
  DataDirectory& directory_;
  LogStore& store_;
  StartGuards guards_{directory_.path()};
  std::optional<Clock::time_point> next_attempt_;  // set while a loss lasts
  bool finished_ = false;
  std::condition_variable wakes_;

  mutable std::mutex state_mutex_;  // held only to copy these
  std::optional<raft::LogPosition> snapshot_;
  Loss loss_;

  std::atomic<bool> caught_up_ = false;
};

}  // namespace anchor::io
