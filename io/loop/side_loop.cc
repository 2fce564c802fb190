#include "io/loop/side_loop.h"

#include <pthread.h>

#include "core/base/assert.h"

namespace anchor::io {

SideLoop::SideLoop(uv_loop_t* main_loop, bool own_thread)
    : loop_(own_thread ? &own_loop_ : main_loop) {
  if (!own_thread) return;
  ANCHOR_ASSERT(uv_loop_init(loop_) == 0);
  from_main_.open(loop_);
  to_main_.open(main_loop);
}

void SideLoop::start(const std::string& name) {
  if (loop_ != &own_loop_) return;
  thread_ = std::thread([this] { uv_run(loop_, UV_RUN_DEFAULT); });
  ::pthread_setname_np(thread_.native_handle(), name.c_str());
}

void SideLoop::stop() {
  if (loop_ != &own_loop_) return;
  from_main_.call(&uv_stop, loop_);
  from_main_.flush();
  thread_.join();
  from_main_.close();
  to_main_.close();
  uv_run(loop_, UV_RUN_DEFAULT);
  ANCHOR_ASSERT(uv_loop_close(loop_) == 0);
}

}  // namespace anchor::io
