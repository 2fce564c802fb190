#pragma once

#include <uv.h>

#include <functional>
#include <utility>

#include "io/loop/loop_handles.h"
#include "io/meters/duration_histogram.h"
#include "server/process/system.h"

namespace anchor::server {

// Runs the server's work before and after each wait of the event loop, and measures how long the
// loop is busy between two waits.
class Turns {
 public:
  // `turn` returns whether it has left work. If so, the next turn follows without a wait.
  Turns(uv_loop_t* loop, std::function<bool()> turn)
      : turn_(std::move(turn)),
        before_wait_(loop,
                     [this] {
                       run();
                       lag_.add(boottime_now() - woken_at_);
                     }),
        after_wait_(loop,
                    [this] {
                      woken_at_ = boottime_now();
                      run();
                    }),
        no_wait_(loop, [] {}) {}

  void start() {
    woken_at_ = boottime_now();
    before_wait_.start();
    after_wait_.start();
  }
  // Requires: a turn that is running returns false.
  void stop() {
    before_wait_.stop();
    after_wait_.stop();
    no_wait_.stop();
  }
  const io::DurationHistogram& lag() const { return lag_; }

 private:
  void run() { turn_() ? no_wait_.start() : no_wait_.stop(); }

  const std::function<bool()> turn_;
  io::BeforeWait before_wait_;
  io::AfterWait after_wait_;
  io::NoWait no_wait_;
  io::DurationHistogram lag_;
  Instant woken_at_;
};

}  // namespace anchor::server
