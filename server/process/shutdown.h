#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>

#include "core/base/time.h"
#include "io/loop/loop_handles.h"

namespace anchor::server {

// Gives the steps of a shutdown their order and their time limits.
class Shutdown {
 public:
  using Done = std::function<void()>;
  struct Steps {
    // Refuses new requests, and ends those that only wait.
    std::function<void()> refuse_requests;
    // Begins to transfer the leadership. Returns false, and never calls back, on a follower.
    std::function<bool(Done)> hand_over;
    std::function<void()> stop_listening;
    // Calls back when the requests in flight are answered.
    std::function<void(Done)> drain;
    // Closes everything, so that the loop ends. Called once.
    std::function<void()> close;
  };
  struct Times {
    // For clients and load balancers to learn that this server is shutting down.
    Duration grace = 1s;
    // The limit for transferring the leadership, from the beginning of the shutdown.
    Duration hand_over{};
    // For the requests of clients that have just connected.
    Duration last_call = 250ms;
    // The limit for requests in flight, after which their connections are closed.
    Duration drain = 10s;
  };

  Shutdown(uv_loop_t* loop, const Times& times, Steps steps);

  // Requires: not begun.
  void begin();
  // Skips to the last step.
  void close();
  bool begun() const { return stage_ != Stage::kRunning; }
  bool closes() const { return stage_ == Stage::kClosing; }
  // Replaces Times::hand_over. Call before or within Steps::hand_over.
  void set_hand_over_time(Duration time) { times_.hand_over = time; }

 private:
  enum class Stage : std::uint8_t {
    kRunning,
    kGrace,
    kHandOver,
    kLastCall,
    kDrain,
    kClosing,
  };

  void enter(Stage stage, Duration limit);
  void end_stage();
  void hand_over();
  void stop_listening();

  Times times_;
  const Steps steps_;
  io::Timer timer_;
  Stage stage_ = Stage::kRunning;
  bool hands_over_ = false;
};

}  // namespace anchor::server
