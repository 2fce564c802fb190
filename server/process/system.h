#pragma once

#include <cstdint>

#include "core/base/time.h"

namespace anchor::server {

// Time and randomness for the core, which does not access the machine by itself.

// Returns CLOCK_BOOTTIME: it is monotonic, and continues while the machine is suspended.
Instant boottime_now();

// Returns the wall clock's seconds since 1970.
std::uint64_t unix_seconds();

// Returns a random number from the kernel.
std::uint64_t fresh_seed();

}  // namespace anchor::server
