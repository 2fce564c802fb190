// Loaded before the C library by a server under test. Delays syncs or lets an operation fail, as
// the test requests in the SlowDiskState in the file named by SLOW_DISK_FILE.
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "tests/cluster/harness/slow_disk_state.h"

namespace {

using anchor::cluster::DiskFault;
using anchor::cluster::FileOperation;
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

void wait_for_the_disk(std::uint64_t us = state().delay_us) {
  if (us == 0) return;
  // The process may have the clock of test_clock.h, whose skips interrupt the sleep.
  using Clock = std::chrono::steady_clock;
  const auto end = Clock::now() + std::chrono::microseconds(us);
  for (auto now = Clock::now(); now < end; now = Clock::now())
    ::usleep(static_cast<useconds_t>((end - now) / std::chrono::microseconds(1)));
}

bool is_synchronous(int file) {
  return (::fcntl(file, F_GETFL) & O_DSYNC) != 0;
}

// Returns the fault if it strikes this operation. The data directory has the name of the shared
// file, without its extension.
const DiskFault* strikes(FileOperation operation, std::string_view path) {
  const DiskFault& fault = state().fault;
  if (state().until_fault <= 0 || fault.operation != operation) return nullptr;
  const std::string_view shared = std::getenv("SLOW_DISK_FILE");
  const std::string directory = std::string(shared.substr(0, shared.rfind('.'))) + "/";
  if (!(std::string(path) + "/").starts_with(directory) ||
      !path.substr(directory.size() - 1).contains(fault.file.data()) ||
      --state().until_fault != 0) {
    return nullptr;
  }
  wait_for_the_disk(fault.stall_us);
  return fault.stall_us == 0 ? &fault : nullptr;
}

std::string path_of(int file) {
  std::array<char, 4096> path{};
  const std::string link = "/proc/self/fd/" + std::to_string(file);
  return ::readlink(link.c_str(), path.data(), path.size() - 1) < 0 ? "" : path.data();
}

const DiskFault* strikes(FileOperation operation, int file) {
  return state().until_fault <= 0 ? nullptr : strikes(operation, path_of(file));
}

int fail(const DiskFault& fault) {
  errno = fault.error;
  return -1;
}

// Returns the size of a write that is cut short: at a sector, if it has several.
std::size_t shortened(std::size_t size) {
  return size < 1024 ? (size + 1) / 2 : size / 1024 * 512;
}

template <typename Function>
Function* next(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" {

ssize_t pwrite(int file, const void* data, size_t size, off_t offset) {
  static auto* const real = next<ssize_t(int, const void*, size_t, off_t)>("pwrite");
  if (const DiskFault* fault = strikes(FileOperation::kWrite, file))
    return fault->error != 0 ? fail(*fault) : real(file, data, shortened(size), offset);
  // A synchronous write of whole blocks is the sync of the write-ahead file.
  if (state().delay_us > 0 && size % 4096 == 0 && is_synchronous(file)) wait_for_the_disk();
  const ssize_t written = real(file, data, size, offset);
  if (!state().fails_durable_write || !is_synchronous(file)) return written;
  if (!path_of(file).contains(state().fault.file.data())) return written;
  state().fails_durable_write = false;
  errno = EIO;
  return -1;
}

ssize_t writev(int file, const iovec* parts, int count) {
  static auto* const real = next<ssize_t(int, const iovec*, int)>("writev");
  const DiskFault* fault = strikes(FileOperation::kWrite, file);
  if (fault == nullptr) return real(file, parts, count);
  return fault->error != 0 ? fail(*fault)
                           : ::write(file, parts->iov_base, shortened(parts->iov_len));
}

ssize_t pread(int file, void* data, size_t size, off_t offset) {
  static auto* const real = next<ssize_t(int, void*, size_t, off_t)>("pread");
  const DiskFault* fault = strikes(FileOperation::kRead, file);
  return fault != nullptr ? fail(*fault) : real(file, data, size, offset);
}

int rename(const char* from, const char* to) {
  static auto* const real = next<int(const char*, const char*)>("rename");
  const DiskFault* fault = strikes(FileOperation::kRename, from);
  return fault != nullptr ? fail(*fault) : real(from, to);
}

int statvfs(const char* path, struct statvfs* volume) {
  static auto* const real = next<int(const char*, struct statvfs*)>("statvfs");
  const DiskFault* fault = strikes(FileOperation::kSpace, path);
  return fault != nullptr ? fail(*fault) : real(path, volume);
}

// The server syncs only directories with this function.
int fsync(int file) {
  static auto* const real = next<int(int)>("fsync");
  if (const DiskFault* fault = strikes(FileOperation::kSyncDirectory, file)) return fail(*fault);
  wait_for_the_disk();
  return real(file);
}

int fdatasync(int file) {
  static auto* const real = next<int(int)>("fdatasync");
  if (const DiskFault* fault = strikes(FileOperation::kSync, file)) return fail(*fault);
  wait_for_the_disk();
  return real(file);
}

int msync(void* address, size_t size, int flags) {
  static auto* const real = next<int(void*, size_t, int)>("msync");
  wait_for_the_disk();
  return real(address, size, flags);
}
}
