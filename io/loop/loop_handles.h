#pragma once

// Owners of a libuv loop and of its handles. An owner may be destroyed at any time, even in its own
// callback, and is not called afterwards. A handle keeps the loop running only while it is started.

#include <uv.h>

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/time.h"
#include "io/loop/uv_support.h"

namespace anchor::io {

class EventLoop {
 public:
  EventLoop();
  // Requires: all handles of the loop are closed, or their owners destroyed.
  ~EventLoop();
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  uv_loop_t* get() { return &loop_; }
  // Runs until no handle is started and no request is in progress.
  void run() { uv_run(&loop_, UV_RUN_DEFAULT); }

 private:
  uv_loop_t loop_{};
};

// Returns the time at which the loop's current turn began.
Instant loop_time(const uv_loop_t* loop);
// Rounds up to milliseconds, so that a wait is not too short. Returns zero if negative.
std::uint64_t ceil_ms(Duration duration);

// Owns a handle with its callback. The memory is freed when libuv has closed the handle.
template <typename Handle>
class OwnedHandle {
 public:
  OwnedHandle(const OwnedHandle&) = delete;
  OwnedHandle& operator=(const OwnedHandle&) = delete;

 protected:
  OwnedHandle(uv_loop_t* loop, int (*init)(uv_loop_t*, Handle*), std::function<void()> callback)
      : held_(new Held{{}, std::move(callback)}) {
    ANCHOR_ASSERT(init(loop, handle()) == 0);
    handle()->data = held_;
  }
  ~OwnedHandle() {
    uv_close(as_uv_handle(held_->handle),
             [](uv_handle_t* closed) { delete static_cast<Held*>(closed->data); });
  }

  Handle* handle() const { return &held_->handle; }
  static void call(Handle* called) { static_cast<Held*>(called->data)->callback(); }

 private:
  struct Held {
    Handle handle;
    std::function<void()> callback;
  };
  Held* held_;
};

class Timer : OwnedHandle<uv_timer_t> {
 public:
  Timer(uv_loop_t* loop, std::function<void()> callback)
      : OwnedHandle(loop, uv_timer_init, std::move(callback)) {}

  // Calls back after `delay`, counted from the beginning of the loop's turn. Unless `interval` is
  // zero, it then calls back whenever the loop's clock reaches a multiple of that, so that timers
  // share their wake-ups. Both are rounded up to milliseconds. Replaces an earlier start.
  void start(Duration delay, Duration interval = {});
  // Does the same, but counts from now.
  void start_from_now(Duration delay);
  void stop() { uv_timer_stop(handle()); }
  // Returns the time from the beginning of the loop's turn to the next call; zero if that is due.
  Duration due_in() const { return std::chrono::milliseconds(uv_timer_get_due_in(handle())); }

 private:
  static void fire(uv_timer_t* timer);
};

class SignalWatcher : OwnedHandle<uv_signal_t> {
 public:
  // Handles the signal until this object is destroyed.
  SignalWatcher(uv_loop_t* loop, int signal, std::function<void()> callback);
};

// Calls back once in each turn of the loop while it is started.
template <typename Handle, auto init, auto begin, auto end>
class TurnHook : OwnedHandle<Handle> {
 public:
  TurnHook(uv_loop_t* loop, std::function<void()> callback)
      : OwnedHandle<Handle>(loop, init, std::move(callback)) {}

  void start() { begin(this->handle(), OwnedHandle<Handle>::call); }
  void stop() { end(this->handle()); }
};
using BeforeWait = TurnHook<uv_prepare_t, uv_prepare_init, uv_prepare_start, uv_prepare_stop>;
using AfterWait = TurnHook<uv_check_t, uv_check_init, uv_check_start, uv_check_stop>;
// While this hook is started, the loop does not wait for input.
using NoWait = TurnHook<uv_idle_t, uv_idle_init, uv_idle_start, uv_idle_stop>;

// Begins to close a part that has work on other threads, and calls its argument when that is over.
using ClosePart = std::function<void(std::function<void()>)>;
// Closes all parts at the same time, and then calls `closed`. Requires: there is a part.
void close_parts(const std::vector<ClosePart>& parts, std::function<void()> closed);

}  // namespace anchor::io
