// Loaded before the C library by a program under test. Once the file named by SLEPT_FILE exists,
// CLOCK_BOOTTIME is an hour ahead, as after the machine was suspended. CLOCK_MONOTONIC is
// unchanged. The time of day is ahead by as many seconds as the file named by LATER_FILE has bytes.
#include <sys/stat.h>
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
  const char* const later = std::getenv("LATER_FILE");
  if (struct stat status{};
      clock == CLOCK_REALTIME && later != nullptr && ::stat(later, &status) == 0) {
    time->tv_sec += status.st_size;
  }
  return static_cast<int>(result);
}

extern "C" time_t time(time_t* result) noexcept {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  if (result != nullptr) *result = now.tv_sec;
  return now.tv_sec;
}
