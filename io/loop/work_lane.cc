#include "io/loop/work_lane.h"

#include <utility>

#include "core/base/assert.h"
#include "io/loop/uv_support.h"

namespace anchor::io {

WorkLane::~WorkLane() {
  ANCHOR_ASSERT(idle());
}

void WorkLane::run(std::function<void()> work, std::function<void()> done, const Sender& sender) {
  constexpr std::uint64_t kLeastCostUs = 1000;
  if (stopped_) return;
  // The time is charged afterwards, which has no effect on a client without further jobs.
  waiting_.push(sender, kLeastCostUs, {std::move(work), std::move(done), sender.client});
  if (idle()) begin();
}

void WorkLane::begin() {
  running_ = waiting_.pop();
  begun_ns_ = uv_hrtime();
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
  // The job counts as running during `done`, so that jobs which `done` adds wait their turn.
  if (!stopped_) running_->done();
  // What the job holds may add jobs too, when it is destroyed.
  const std::uint64_t client = std::exchange(*running_, {}).client;
  waiting_.charge(client, (uv_hrtime() - begun_ns_) / 1000);
  if (!waiting_.empty()) return begin();
  running_.reset();
  if (idle_) std::exchange(idle_, nullptr)();
}

void WorkLane::stop(std::function<void()> idle) {
  stopped_ = true;
  if (!running_) return idle();
  waiting_ = {};
  idle_ = std::move(idle);
}

}  // namespace anchor::io
