#include "io/peer/kj_event_port.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/assert.h"

namespace anchor::io {
namespace {

kj::TimePoint kj_time_of(uv_loop_t* loop) {
  return kj::origin<kj::TimePoint>() + static_cast<std::int64_t>(uv_now(loop)) * kj::MILLISECONDS;
}

}  // namespace

Flushable::~Flushable() noexcept(false) {
  if (dirty_) port_.forget(*this);
}

void Flushable::mark_dirty() {
  if (dirty_) return;
  dirty_ = true;
  port_.dirty_.push_back(this);
  port_.keep_loop_awake(true);
}

KjEventPort::KjEventPort(uv_loop_t* loop)
    : loop_(loop), timer_(kj_time_of(loop)), events_(*this), scope_(events_) {
  prepare_.data = check_.data = idle_.data = timer_handle_.data = wake_.data = this;
  // Both are needed: work that comes from timers and closed handles is done before the loop waits,
  // and input is handled right after the wait. A timer of 0 ms would delay every hop by a turn.
  uv_prepare_init(loop_, &prepare_);
  uv_prepare_start(
      &prepare_, [](uv_prepare_t* prepare) { static_cast<KjEventPort*>(prepare->data)->drain(); });
  uv_check_init(loop_, &check_);
  uv_check_start(&check_,
                 [](uv_check_t* check) { static_cast<KjEventPort*>(check->data)->drain(); });
  uv_idle_init(loop_, &idle_);
  uv_timer_init(loop_, &timer_handle_);
  // Waking the loop is enough, because the port drains after every wait.
  uv_async_init(loop_, &wake_, [](uv_async_t*) {});
}

KjEventPort::~KjEventPort() noexcept {
  ANCHOR_ASSERT(closing_ && open_handles_.none());
}

kj::Timer& KjEventPort::timer() {
  // The caller may start a wait, for which drain() must set the loop's timer.
  has_work_ = true;
  timer_.advanceTo(kj_time_of(loop_));
  return timer_;
}

void KjEventPort::drain() {
  ANCHOR_ASSERT(!draining_);
  if (closing_ || (!has_work_ && !woken_)) return;
  draining_ = true;
  timer();
  // Runs KJ's events, and calls poll() whenever there are none, until poll() brings no more.
  scope_.poll();
  // Lets KJ know that it is idle, so that it calls setRunnable() when it has work again.
  events_.run(0);
  draining_ = false;
  keep_loop_awake(false);
  arm_timer();
}

bool KjEventPort::wait() {
  ANCHOR_ASSERT(false, "a promise's wait() on the loop's thread");
  return false;
}

bool KjEventPort::poll() {
  flush_dirty();
  return woken_.exchange(false);
}

void KjEventPort::flush_dirty() {
  // By index, because dirty_ may grow: a flush may mark others, such as the stream it writes to.
  for (std::size_t i = 0; i < dirty_.size(); ++i) {
    Flushable* flushable = dirty_[i];
    if (flushable == nullptr) continue;
    flushable->dirty_ = false;
    flushable->flush();
  }
  dirty_.clear();
}

void KjEventPort::forget(Flushable& flushable) {
  std::replace(dirty_.begin(), dirty_.end(), &flushable, static_cast<Flushable*>(nullptr));
}

void KjEventPort::setRunnable(bool runnable) {
  if (runnable) keep_loop_awake(true);
}

void KjEventPort::keep_loop_awake(bool awake) {
  // Work that arises during drain() is done before drain() ends.
  if (draining_ || closing_) return;
  has_work_ = awake;
  if (awake) {
    uv_idle_start(&idle_, [](uv_idle_t*) {});
  } else {
    uv_idle_stop(&idle_);
  }
}

void KjEventPort::wake() const {
  woken_ = true;
  uv_async_send(&wake_);
}

void KjEventPort::arm_timer() {
  if (closing_) return;
  // Rounded up; otherwise the loop would spin for the last fraction of a millisecond.
  KJ_IF_MAYBE (timeout_ms, timer_.timeoutToNextEvent(kj_time_of(loop_), kj::MILLISECONDS,
                                                     std::numeric_limits<std::uint32_t>::max())) {
    uv_timer_start(
        &timer_handle_,
        [](uv_timer_t* timer) { static_cast<KjEventPort*>(timer->data)->has_work_ = true; },
        *timeout_ms, 0);
  } else {
    uv_timer_stop(&timer_handle_);
  }
}

void KjEventPort::close(std::function<void()> closed) {
  ANCHOR_ASSERT(!closing_);
  closing_ = true;
  close_handle(prepare_);
  close_handle(check_);
  close_handle(idle_);
  close_handle(timer_handle_);
  close_handle(wake_);
  open_handles_.when_none_left(std::move(closed));
}

template <typename Handle>
void KjEventPort::close_handle(Handle& handle) {
  open_handles_.add();
  uv_close(as_uv_handle(handle), [](uv_handle_t* closed) {
    static_cast<KjEventPort*>(closed->data)->open_handles_.remove();
  });
}

}  // namespace anchor::io
