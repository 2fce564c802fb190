#pragma once

#include <functional>

namespace anchor {

// Waits until a job has ended. Its destructor waits too.
using AwaitJob = std::move_only_function<void()>;
// Starts a job that touches nothing which its caller uses meanwhile. A server may run it on another
// thread, and no result depends on that.
using StartJob = AwaitJob (*)(std::move_only_function<void()> job);

inline AwaitJob run_job_now(std::move_only_function<void()> job) {
  job();
  return [] {};
}

}  // namespace anchor
