#include "io/storage/background_job.h"

#include <pthread.h>
#include <utility>

#include "core/base/assert.h"

namespace anchor::io {

BackgroundJob::BackgroundJob(const char* name, std::function<Result<void>()> job)
    : job_(std::move(job)), thread_([this, name] {
        ::pthread_setname_np(::pthread_self(), name);
        run();
      }) {}

BackgroundJob::~BackgroundJob() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void BackgroundJob::start() {
  {
    const std::lock_guard lock(mutex_);
    ANCHOR_ASSERT(!running_ && result_.has_value());
    running_ = true;
  }
  changed_.notify_all();
}

Result<void> BackgroundJob::wait() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return !running_; });
  return result_;
}

Result<void> BackgroundJob::last_result() {
  const std::lock_guard lock(mutex_);
  return result_;
}

void BackgroundJob::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return running_ || stop_; });
    if (!running_) return;
    lock.unlock();
    Result<void> result = job_();
    lock.lock();
    result_ = std::move(result);
    running_ = false;
    changed_.notify_all();
  }
}

}  // namespace anchor::io
