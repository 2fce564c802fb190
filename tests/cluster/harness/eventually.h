#pragma once

#include <algorithm>
#include <chrono>
#include <concepts>
#include <thread>

#include "core/base/time.h"

namespace anchor::cluster {

// The longest wait for something that must happen. It is this long because the machine may be busy;
// only a failing test waits for all of it.
inline constexpr Duration kPatience = 60s;

// Checks the condition until it is true. Returns false if it is not true in time. Tests poll
// because real processes do not report when they are ready.
bool eventually(std::predicate auto condition, Duration patience = kPatience) {
  const auto end = std::chrono::steady_clock::now() + patience;
  for (Duration pause = 1ms; !condition(); pause = std::min<Duration>(2 * pause, 10ms)) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(pause);
  }
  return true;
}

}  // namespace anchor::cluster
