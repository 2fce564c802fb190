// Loaded before the C library by a server under test. Replaces its clocks by the TestClockState in
// the file named by TEST_CLOCK_FILE.
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <string_view>

#include "tests/cluster/harness/test_clock_state.h"

namespace {

using anchor::cluster::TestClockState;

constexpr std::int64_t kSecond = 1'000'000'000;

// Both are null until load() has run. The allocator reads the clock before that.
TestClockState* state = nullptr;
int (*real_clock)(clockid_t, timespec*) = nullptr;

[[gnu::constructor]] void load() {
  real_clock = reinterpret_cast<decltype(real_clock)>(::dlsym(RTLD_NEXT, "clock_gettime"));
  const char* const path = std::getenv("TEST_CLOCK_FILE");
  const int file = path == nullptr ? -1 : ::open(path, O_RDWR | O_CLOEXEC);
  void* mapped = ::mmap(nullptr, sizeof(*state), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) std::abort();
  ::close(file);
  state = static_cast<TestClockState*>(mapped);
  if (std::string_view(program_invocation_short_name).starts_with("llvm-symbolizer"))
    state->add_symbolizer(::getpid());
  // After the clock has skipped, this signal interrupts the waits of the event loops.
  std::signal(SIGURG, [](int) {});
}

std::int64_t nanoseconds_of(const timespec& time) {
  return time.tv_sec * kSecond + time.tv_nsec;
}

timespec timespec_of(std::int64_t nanoseconds) {
  return {.tv_sec = nanoseconds / kSecond, .tv_nsec = nanoseconds % kSecond};
}

std::int64_t real_time() {
  timespec time{};
  real_clock(CLOCK_MONOTONIC, &time);
  return nanoseconds_of(time);
}

}  // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  if (state == nullptr) return static_cast<int>(::syscall(SYS_clock_gettime, clock, time));
  if (clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE || clock == CLOCK_BOOTTIME) {
    *time = timespec_of(state->read(real_time()));
    return 0;
  }
  const int result = real_clock(clock, time);
  if (clock != CLOCK_REALTIME) return result;
  time->tv_sec += state->date_shift;
  if (const std::int64_t date = state->date; date != 0) *time = timespec_of(date * kSecond);
  return result;
}

time_t time(time_t* result) noexcept {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  if (result != nullptr) *result = now.tv_sec;
  return now.tv_sec;
}

// The kernel compares the deadline with the machine's clock.
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const timespec* deadline) {
  static const auto real = reinterpret_cast<decltype(&pthread_cond_clockwait)>(
      ::dlsym(RTLD_NEXT, "pthread_cond_clockwait"));
  if (clock != CLOCK_MONOTONIC) return real(condition, mutex, clock, deadline);
  const std::int64_t now = real_time();
  const timespec translated = timespec_of(nanoseconds_of(*deadline) - state->read(now) + now);
  return real(condition, mutex, clock, &translated);
}
}
