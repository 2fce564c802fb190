#pragma once

#include <uv.h>

#include <deque>
#include <functional>

namespace anchor::io {

// Runs long jobs one after another on libuv's threads. After each job, `done` runs on the loop's
// thread. Call every function on that thread.
class WorkLane {
 public:
  explicit WorkLane(uv_loop_t* loop) : loop_(loop) { request_.data = this; }
  // Requires: idle.
  ~WorkLane();
  WorkLane(const WorkLane&) = delete;
  WorkLane& operator=(const WorkLane&) = delete;

  void run(std::function<void()> work, std::function<void()> done);
  bool idle() const { return jobs_.empty(); }
  // Drops jobs that have not begun, and calls `idle` when none runs; immediately if none runs now.
  void stop(std::function<void()> idle);

 private:
  struct Job {
    std::function<void()> work;
    std::function<void()> done;
  };

  void begin();
  void finish();

  uv_loop_t* loop_;
  uv_work_t request_{};
  // The first job is the running one.
  std::deque<Job> jobs_;
  // The running job, for its thread, which must not access the queue: that may grow meanwhile.
  const Job* running_ = nullptr;
  bool stopped_ = false;
  std::function<void()> idle_;
};

}  // namespace anchor::io
