#pragma once

#include <uv.h>

#include <string>
#include <thread>

#include "io/loop/call_channel.h"

namespace anchor::io {

// An event loop beside the main loop, with a channel in each direction. Without a thread of its
// own, it is the main loop itself, and the channels make plain function calls.
class SideLoop {
 public:
  SideLoop(uv_loop_t* main_loop, bool own_thread);

  // The main thread may add handles to the loop until start().
  uv_loop_t* loop() const { return loop_; }
  CallChannel& from_main() { return from_main_; }
  CallChannel& to_main() { return to_main_; }

  // Starts the thread, if there is one. Requires: `name` has at most 15 bytes.
  void start(const std::string& name);
  // Ends the thread and waits for it. Requires: all added handles are closed. The main loop must
  // run once more before this object is destroyed.
  void stop();

 private:
  uv_loop_t own_loop_{};
  uv_loop_t* const loop_;
  CallChannel from_main_;
  CallChannel to_main_;
  std::thread thread_;
};

}  // namespace anchor::io
