#pragma once

#include <uv.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <span>
#include <thread>
#include <vector>

#include "core/base/result.h"
#include "core/raft/types/step.h"
#include "io/diagnosis/health/troubles.h"
#include "io/meters/duration_histogram.h"
#include "io/meters/recent_durations.h"
#include "io/meters/recent_peaks.h"

namespace anchor::io {

// Writes batches on a thread of its own, so that the loop never waits for the disk. Batches that
// arrive during a commit are written together by the next one (group commit). Call every function
// on the loop's thread; the handlers run there too, except `commit`.
class DiskWriter {
 public:
  using Clock = std::chrono::steady_clock;

  struct Handlers {
    // Writes batches durably, in order and atomically (LogStore::commit). Runs on the disk thread.
    std::function<Result<void>(std::span<const raft::PersistBatch>)> commit;
    // Called when this batch and all earlier ones are durable.
    std::function<void(raft::WriteId)> on_durable;
    // Called once, when a commit has failed. Nothing is written or acknowledged after that, and the
    // process must end (exit code 10).
    std::function<void(const Error&)> on_failure;
  };

  // `loop` must outlive the writer, which keeps the loop running until it is closed.
  DiskWriter(uv_loop_t* loop, Handlers handlers);
  // Requires: closed.
  ~DiskWriter();
  DiskWriter(const DiskWriter&) = delete;
  DiskWriter& operator=(const DiskWriter&) = delete;

  // Queues a batch. After a failure or a stop, batches are dropped and never reported. Requires:
  // ids ascend.
  void write(raft::PersistBatch batch);

  // Blocks until all queued batches are durable and reported, or a commit has failed.
  void stop();
  // Calls stop() if needed, then calls `closed` when the loop holds no handle of the writer.
  void close(std::function<void()> closed);

  // Returns the number of batches that are queued and not reported as durable.
  std::size_t pending_batch_count() const { return pending_.size(); }
  // Returns when the oldest of these batches was queued, which shows for how long the disk has not
  // answered; nullopt if there is none.
  std::optional<Clock::time_point> oldest_pending_since() const;

  // How long commits took: the most recent ones, and all of them.
  const RecentDurations& commits() const { return commits_; }
  const DurationHistogram& all_commits() const { return all_commits_; }
  const RecentPeaks& slowest_commits() const { return slowest_commits_; }  // by the loop's clock
  // Returns whether the p99 of commits is at least kSlowCommit, and several such commits have ended
  // in the minute before `now`. The p99 alone would stay high for as long as nothing is written.
  bool slow(Clock::time_point now) const;
  static constexpr Duration kSlowCommit = monitor::kSlowSync;
  static constexpr std::size_t kSlowCommitCount = 5;

 private:
  struct Pending {
    raft::WriteId id;
    Clock::time_point since;
  };
  // What the disk thread reports to the loop. A failure comes after the last durable batch.
  struct Report {
    std::optional<raft::WriteId> durable;
    std::vector<Duration> commits;
    std::optional<Error> failure;
  };

  void run();  // the disk thread
  void deliver();

  const Handlers handlers_;
  uv_async_t reported_{};
  std::function<void()> closed_;
  bool stopped_ = false;
  bool open_handle_ = true;
  bool failed_ = false;
  std::deque<Pending> pending_;
  RecentDurations commits_;
  DurationHistogram all_commits_;
  RecentPeaks slowest_commits_;
  std::deque<Clock::time_point> slow_commits_;  // the newest kSlowCommitCount

  // Shared with the disk thread. Each thread holds the mutex only for a swap or an assignment.
  std::mutex mutex_;
  // Posted for the first waiting batch, and for a stop. A condition variable needs more system
  // calls.
  uv_sem_t work_{};
  std::vector<raft::PersistBatch> waiting_;
  Report report_;

  std::thread thread_;  // last: the other members exist when the thread starts
};

}  // namespace anchor::io
