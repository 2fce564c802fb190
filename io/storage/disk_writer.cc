#include "io/storage/disk_writer.h"

#include <pthread.h>
#include <utility>

#include "core/base/assert.h"
#include "io/loop/loop_handles.h"
#include "io/loop/uv_support.h"

namespace anchor::io {

DiskWriter::DiskWriter(uv_loop_t* loop, Handlers handlers) : handlers_(std::move(handlers)) {
  const int error = uv_async_init(loop, &reported_, [](uv_async_t* reported) {
    static_cast<DiskWriter*>(reported->data)->deliver();
  });
  ANCHOR_ASSERT(error == 0, uv_strerror(error));
  reported_.data = this;
  ANCHOR_ASSERT(uv_sem_init(&work_, 0) == 0);
  thread_ = std::thread([this] { run(); });
}

DiskWriter::~DiskWriter() {
  ANCHOR_ASSERT(!open_handle_);
  uv_sem_destroy(&work_);
}

void DiskWriter::write(raft::PersistBatch batch) {
  if (failed_ || stopped_) return;
  ANCHOR_ASSERT(pending_.empty() || pending_.back().id < batch.id);
  pending_.push_back({batch.id, Clock::now()});
  std::unique_lock lock(mutex_);
  const bool first = waiting_.empty();
  waiting_.push_back(std::move(batch));
  lock.unlock();
  if (first) uv_sem_post(&work_);
}

void DiskWriter::run() {
  ::pthread_setname_np(::pthread_self(), "disk");
  std::vector<raft::PersistBatch> batches;
  while (true) {
    uv_sem_wait(&work_);
    {
      const std::lock_guard lock(mutex_);
      if (waiting_.empty()) return;
      std::swap(batches, waiting_);
    }
    const Clock::time_point start = Clock::now();
    const Result<void> committed = handlers_.commit(batches);
    const auto duration = std::chrono::duration_cast<Duration>(Clock::now() - start);
    {
      const std::lock_guard lock(mutex_);
      if (committed) {
        report_.durable = batches.back().id;
        report_.commits.push_back(duration);
      } else {
        report_.failure = committed.error();
      }
    }
    uv_async_send(&reported_);
    // Never retry: see File::sync.
    if (!committed) return;
    batches.clear();
  }
}

void DiskWriter::deliver() {
  Report report;
  {
    const std::lock_guard lock(mutex_);
    std::swap(report, report_);
  }
  for (const Duration duration : report.commits) {
    commits_.add(duration);
    all_commits_.add(duration);
    slowest_commits_.add(loop_time(reported_.loop), duration);
    if (duration >= kSlowCommit) slow_commits_.push_back(Clock::now());
    if (slow_commits_.size() > kSlowCommitCount) slow_commits_.pop_front();
  }
  if (report.durable) {
    while (!pending_.empty() && pending_.front().id <= *report.durable) pending_.pop_front();
    handlers_.on_durable(*report.durable);
  }
  if (report.failure) {
    failed_ = true;
    handlers_.on_failure(*report.failure);
  }
}

std::optional<DiskWriter::Clock::time_point> DiskWriter::oldest_pending_since() const {
  if (pending_.empty()) return std::nullopt;
  return pending_.front().since;
}

bool DiskWriter::slow(Clock::time_point now) const {
  return slow_commits_.size() == kSlowCommitCount && now - slow_commits_.front() < 60s &&
         commits_.p99() >= kSlowCommit;
}

void DiskWriter::stop() {
  if (stopped_) return;
  stopped_ = true;
  uv_sem_post(&work_);
  thread_.join();
  deliver();
}

void DiskWriter::close(std::function<void()> closed) {
  stop();
  closed_ = std::move(closed);
  uv_close(as_uv_handle(reported_), [](uv_handle_t* handle) {
    auto& writer = *static_cast<DiskWriter*>(handle->data);
    writer.open_handle_ = false;
    // Must come last, because the callback may destroy the writer.
    if (writer.closed_) std::exchange(writer.closed_, nullptr)();
  });
}

}  // namespace anchor::io
