#include "io/loop/work_lane.h"

#include <utility>

#include "core/base/assert.h"
#include "io/loop/uv_support.h"

namespace anchor::io {

WorkLane::~WorkLane() {
  ANCHOR_ASSERT(idle());
}

void WorkLane::run(std::function<void()> work, std::function<void()> done) {
  if (stopped_) return;
  jobs_.push_back({std::move(work), std::move(done)});
  if (jobs_.size() == 1) begin();
}

void WorkLane::begin() {
  running_ = &jobs_.front();
  serves_ == Serves::kClients ? begin_on_own_thread() : begin_in_pool();
}

void WorkLane::begin_on_own_thread() {
  thread_ended_.data = this;
  const int made = uv_async_init(loop_, &thread_ended_, [](uv_async_t* ended) {
    ::pthread_join(static_cast<WorkLane*>(ended->data)->thread_, nullptr);
    uv_close(as_uv_handle(*ended),
             [](uv_handle_t* closed) { static_cast<WorkLane*>(closed->data)->finish(); });
  });
  ANCHOR_ASSERT(made == 0);
  const auto work = [](void* self) -> void* {
    auto& lane = *static_cast<WorkLane*>(self);
    lane.running_->work();
    uv_async_send(&lane.thread_ended_);
    return nullptr;
  };
  if (::pthread_create(&thread_, nullptr, work, this) == 0) return;
  // The process has reached a limit.
  uv_close(as_uv_handle(thread_ended_),
           [](uv_handle_t* closed) { static_cast<WorkLane*>(closed->data)->begin_in_pool(); });
}

void WorkLane::begin_in_pool() {
  const int begun = uv_queue_work(
      loop_, &request_,
      [](uv_work_t* request) { static_cast<WorkLane*>(request->data)->running_->work(); },
      [](uv_work_t* request, int) { static_cast<WorkLane*>(request->data)->finish(); });
  ANCHOR_ASSERT(begun == 0);
}

void WorkLane::finish() {
  // The job stays the first one during `done`, so that jobs which `done` adds wait their turn.
  if (!stopped_) jobs_.front().done();
  jobs_.pop_front();
  if (!jobs_.empty()) return begin();
  if (idle_) std::exchange(idle_, nullptr)();
}

void WorkLane::stop(std::function<void()> idle) {
  stopped_ = true;
  if (jobs_.empty()) return idle();
  jobs_.resize(1);
  idle_ = std::move(idle);
}

}  // namespace anchor::io
