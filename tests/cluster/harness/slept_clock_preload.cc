// Loaded before the C library by a program under test. Once the file named by SLEPT_FILE exists,
// CLOCK_BOOTTIME is an hour ahead, as after the machine was suspended. CLOCK_MONOTONIC is
// unchanged.
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cstdlib>

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  const long result = ::syscall(SYS_clock_gettime, clock, time);
  const char* const file = std::getenv("SLEPT_FILE");
  if (clock == CLOCK_BOOTTIME && file != nullptr && ::access(file, F_OK) == 0) {
    time->tv_sec += 3600;
  }
  return static_cast<int>(result);
}
