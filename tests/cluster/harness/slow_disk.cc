#include "tests/cluster/harness/slow_disk.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <utility>

#include "core/base/assert.h"

namespace anchor::cluster {

SlowDisk::SlowDisk(std::string path) : path_(std::move(path)) {
  const int file = ::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
  ANCHOR_ASSERT(file >= 0 && ::ftruncate(file, sizeof(*state_)) == 0);
  void* mapped = ::mmap(nullptr, sizeof(*state_), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ANCHOR_ASSERT(mapped != MAP_FAILED);
  ::close(file);
  state_ = static_cast<SlowDiskState*>(mapped);
}

SlowDisk::~SlowDisk() {
  ::munmap(state_, sizeof(*state_));
}

void SlowDisk::delay_syncs(Duration delay) {
  state_->delay_us = static_cast<std::uint64_t>(delay.count());
}

}  // namespace anchor::cluster
