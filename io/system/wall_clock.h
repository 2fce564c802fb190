// The time of day, which may jump in both directions.
#pragma once

#include <chrono>
#include <cstdint>

#include "core/base/arithmetic.h"

namespace anchor::io {

using WallTime = std::chrono::sys_time<std::chrono::milliseconds>;

inline WallTime wall_time_now() {
  return std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
}

// Returns the milliseconds since 1970.
inline std::uint64_t unix_now_ms() {
  return static_cast<std::uint64_t>(wall_time_now().time_since_epoch().count());
}

// Returns the milliseconds since a Unix time; zero if a clock that was ahead has given that time.
inline std::uint64_t ms_since(std::uint64_t unix_ms) {
  return minus_or_zero(unix_now_ms(), unix_ms);
}

}  // namespace anchor::io
