// Loaded before the C library by a server under test. Delays syncs or lets a write fail, as the
// test requests in the SlowDiskState in the file named by SLOW_DISK_FILE.
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>

#include "tests/cluster/harness/slow_disk_state.h"

namespace {

using anchor::cluster::SlowDiskState;

SlowDiskState* map_state() {
  static SlowDiskState none;
  const char* path = std::getenv("SLOW_DISK_FILE");
  if (path == nullptr) return &none;
  const int file = ::open(path, O_RDWR | O_CLOEXEC);
  if (file < 0) return &none;
  void* mapped =
      ::mmap(nullptr, sizeof(SlowDiskState), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ::close(file);
  if (mapped == MAP_FAILED) return &none;
  return static_cast<SlowDiskState*>(mapped);
}

SlowDiskState& state() {
  static SlowDiskState* const mapped = map_state();
  return *mapped;
}

void wait_for_the_disk() {
  const std::uint64_t us = state().delay_us.load();
  if (us == 0) return;
  timespec left{.tv_sec = static_cast<time_t>(us / 1'000'000),
                .tv_nsec = static_cast<long>(us % 1'000'000 * 1000)};
  while (::nanosleep(&left, &left) != 0) {
  }
}

bool is_synchronous(int file) {
  return (::fcntl(file, F_GETFL) & O_DSYNC) != 0;
}

template <typename Function>
Function* next(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" {

ssize_t pwrite(int file, const void* data, size_t size, off_t offset) {
  static auto* const real = next<ssize_t(int, const void*, size_t, off_t)>("pwrite");
  // A synchronous write of whole blocks is the sync of the write-ahead file.
  if (state().delay_us > 0 && size % 4096 == 0 && is_synchronous(file)) wait_for_the_disk();
  const ssize_t written = real(file, data, size, offset);
  if (!state().fails_durable_write || !is_synchronous(file)) return written;
  state().fails_durable_write = false;
  errno = EIO;
  return -1;
}

int fsync(int file) {
  static auto* const real = next<int(int)>("fsync");
  wait_for_the_disk();
  return real(file);
}

int fdatasync(int file) {
  static auto* const real = next<int(int)>("fdatasync");
  wait_for_the_disk();
  return real(file);
}

int msync(void* address, size_t size, int flags) {
  static auto* const real = next<int(void*, size_t, int)>("msync");
  wait_for_the_disk();
  return real(address, size, flags);
}
}
