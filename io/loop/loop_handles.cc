#include "io/loop/loop_handles.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>

namespace anchor::io {

std::uint64_t ceil_ms(Duration duration) {
  return std::chrono::ceil<std::chrono::milliseconds>(std::max(duration, Duration())).count();
}

EventLoop::EventLoop() {
  ANCHOR_ASSERT(uv_loop_init(&loop_) == 0);
}

// Handles finish closing only while the loop runs.
EventLoop::~EventLoop() {
  run();
  ANCHOR_ASSERT(uv_loop_close(&loop_) == 0);
}

Instant loop_time(const uv_loop_t* loop) {
  return Instant(std::chrono::milliseconds(uv_now(loop)));
}

void Timer::start(Duration delay, Duration interval) {
  uv_timer_start(handle(), fire, ceil_ms(delay), ceil_ms(interval));
}

void Timer::fire(uv_timer_t* timer) {
  if (const std::uint64_t interval_ms = uv_timer_get_repeat(timer); interval_ms > 0)
    uv_timer_start(timer, fire, interval_ms - uv_now(timer->loop) % interval_ms, interval_ms);
  call(timer);
}

void Timer::start_from_now(Duration delay) {
  uv_update_time(handle()->loop);
  start(delay);
}

SignalWatcher::SignalWatcher(uv_loop_t* loop, int signal, std::function<void()> callback)
    : OwnedHandle(loop, uv_signal_init, std::move(callback)) {
  uv_signal_start(handle(), [](uv_signal_t* received, int) { call(received); }, signal);
}

void close_parts(const std::vector<ClosePart>& parts, std::function<void()> closed) {
  const auto count = [left = std::make_shared<std::size_t>(parts.size()),
                      closed = std::move(closed)] {
    if (--*left == 0) closed();
  };
  for (const ClosePart& close : parts) close(count);
}

}  // namespace anchor::io
