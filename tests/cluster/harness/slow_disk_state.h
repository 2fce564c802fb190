#pragma once

#include <atomic>
#include <cstdint>

namespace anchor::cluster {

// Memory shared by a test and the library in its server (slow_disk_preload.cc).
struct SlowDiskState {
  // Delay of each sync.
  std::atomic<std::uint64_t> delay_us = 0;
  // Makes the next synchronous write (O_DSYNC) report an error after it has written the data. LMDB
  // ends its commits with such a write, and a commit to the write-ahead file is one.
  std::atomic<bool> fails_durable_write = false;
};

}  // namespace anchor::cluster
