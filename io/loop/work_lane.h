#pragma once

#include <pthread.h>
#include <uv.h>

#include <cstdint>
#include <deque>
#include <functional>

namespace anchor::io {

// Runs long jobs one after another on other threads. After each job, `done` runs on the loop's
// thread. Call every function on that thread.
class WorkLane {
 public:
  // Work for clients gets a thread for each job. libuv has only four, and the disk's work must not
  // wait for them.
  enum class Serves : std::uint8_t { kServer, kClients };

  explicit WorkLane(uv_loop_t* loop, Serves serves = Serves::kServer)
      : loop_(loop), serves_(serves) {
    request_.data = this;
  }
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
  void begin_in_pool();
  void begin_on_own_thread();
  void finish();

  uv_loop_t* loop_;
  const Serves serves_;
  uv_work_t request_{};
  pthread_t thread_{};
  uv_async_t thread_ended_{};
  // The first job is the running one.
  std::deque<Job> jobs_;
  // The running job, for its thread, which must not access the queue: that may grow meanwhile.
  const Job* running_ = nullptr;
  bool stopped_ = false;
  std::function<void()> idle_;
};

}  // namespace anchor::io
