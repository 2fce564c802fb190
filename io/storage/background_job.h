#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "core/base/result.h"

namespace anchor::io {

// Runs a function on a thread of its own each time it is started. Unlike WorkLane, it needs no
// event loop.
class BackgroundJob {
 public:
  // `name` is a literal that names the thread.
  BackgroundJob(const char* name, std::function<Result<void>()> job);
  // Waits for a started run.
  ~BackgroundJob();
  BackgroundJob(const BackgroundJob&) = delete;
  BackgroundJob& operator=(const BackgroundJob&) = delete;

  // Requires: wait() has succeeded since the last start.
  void start();
  // Blocks until the job does not run, and returns last_result().
  Result<void> wait();
  // Returns the result of the last finished run; success if there was none.
  Result<void> last_result();

 private:
  void run();

  const std::function<Result<void>()> job_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool running_ = false;
  bool stop_ = false;
  Result<void> result_;
  std::thread thread_;  // last: the other members exist when the thread starts
};

}  // namespace anchor::io
