#pragma once

#include <kj/async.h>
#include <kj/timer.h>
#include <uv.h>

#include <atomic>
#include <functional>
#include <vector>

#include "core/base/time.h"
#include "io/loop/uv_support.h"

namespace anchor::io {

class KjEventPort;

// An object with work that is better done once per turn of the loop than each time it arises: a
// stream that writes, a connection that gathers messages.
class Flushable {
 public:
  explicit Flushable(KjEventPort& port) : port_(port) {}
  Flushable(const Flushable&) = delete;
  Flushable& operator=(const Flushable&) = delete;

 protected:
  virtual ~Flushable() noexcept(false);
  // Requests a call of flush() for when KJ has nothing more to do in this turn.
  void mark_dirty();

 private:
  friend class KjEventPort;
  // Runs outside of all KJ events, so that promises and what they hold may be destroyed here.
  virtual void flush() = 0;

  KjEventPort& port_;
  bool dirty_ = false;
};

// Runs KJ's event loop inside libuv's, on the loop's thread. KJ allows one event loop per thread,
// and so there is at most one port per thread. Promises are fulfilled within uv_run. Never call
// wait() on a promise, because uv_run is not re-entrant.
class KjEventPort final : private kj::EventPort {
 public:
  // `loop` must outlive the port, and the port must outlive every promise.
  explicit KjEventPort(uv_loop_t* loop);
  // Requires: closed.
  ~KjEventPort() noexcept;
  KjEventPort(const KjEventPort&) = delete;
  KjEventPort& operator=(const KjEventPort&) = delete;

  uv_loop_t* loop() const { return loop_; }
  // Returns a timer, set to the loop's current time. Its resolution is a millisecond.
  kj::Timer& timer();

  // Runs KJ and flushes until both have nothing to do. This happens before and after each wait of
  // the loop. Call it after work at another point of the turn if the output must leave immediately.
  // Requires: not called from a promise's callback or a flush().
  void drain();

  // Calls `closed` when the loop holds no handle of the port.
  void close(std::function<void()> closed);

 private:
  friend class Flushable;

  bool wait() override;
  bool poll() override;
  void setRunnable(bool runnable) override;
  void wake() const override;

  void flush_dirty();
  void forget(Flushable& flushable);
  void keep_loop_awake(bool awake);
  void arm_timer();
  template <typename Handle>
  void close_handle(Handle& handle);

  uv_loop_t* loop_;
  uv_prepare_t prepare_{};
  uv_check_t check_{};
  // While this handle is active, the loop does not block.
  uv_idle_t idle_{};
  uv_timer_t timer_handle_{};
  mutable uv_async_t wake_{};
  mutable std::atomic<bool> woken_ = false;
  HandleCount open_handles_;
  bool closing_ = false;

  kj::TimerImpl timer_;
  // Null in place of each destroyed object.
  std::vector<Flushable*> dirty_;
  bool draining_ = false;
  // KJ has events, an object is dirty, or a timer is new or due. Most calls of drain() find none.
  bool has_work_ = false;

  kj::EventLoop events_;
  kj::WaitScope scope_;
};

inline kj::Duration to_kj(Duration duration) {
  return duration.count() * kj::MICROSECONDS;
}

}  // namespace anchor::io
