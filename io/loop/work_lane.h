#pragma once

#include <pthread.h>
#include <uv.h>

#include <cstdint>
#include <functional>
#include <optional>

#include "core/base/fair_queue.h"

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

  // Jobs of one sender keep their order. Clients share the lane by the time that their jobs take.
  void run(std::function<void()> work, std::function<void()> done, const Sender& sender = {});
  bool idle() const { return !running_; }
  // Drops jobs that have not begun, and calls `idle` when none runs; immediately if none runs now.
  void stop(std::function<void()> idle);

 private:
  struct Job {
    std::function<void()> work;
    std::function<void()> done;
    std::uint64_t client = 0;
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
  FairQueue<Job> waiting_;
  std::optional<Job> running_;
  std::uint64_t begun_ns_ = 0;
  bool stopped_ = false;
  std::function<void()> idle_;
};

}  // namespace anchor::io
