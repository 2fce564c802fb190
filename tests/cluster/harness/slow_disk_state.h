#pragma once

#include <array>
#include <atomic>
#include <cstdint>

namespace anchor::cluster {

enum class FileOperation : std::uint8_t { kRead, kWrite, kSync, kRename, kSyncDirectory, kSpace };

// What happens to one operation in the data directory.
struct DiskFault {
  FileOperation operation{};
  std::array<char, 16> file{};  // a part of its path
  int error = 0;                // an errno. If it is zero, a write is cut short.
  std::uint64_t stall_us = 0;   // if not zero, the operation only waits
};

// Memory shared by a test and the library in its server (slow_disk_preload.cc).
struct SlowDiskState {
  // Delay of each sync.
  std::atomic<std::uint64_t> delay_us = 0;
  // Makes the next synchronous write (O_DSYNC) report an error after it has written the data. LMDB
  // ends its commits with such a write, and a commit to the write-ahead file is one. Only
  // files that match `fault.file` count.
  std::atomic<bool> fails_durable_write = false;
  // The fault strikes the matching operation that counts `until_fault` down to zero.
  DiskFault fault{};
  std::atomic<std::int64_t> until_fault = 0;
};

}  // namespace anchor::cluster
