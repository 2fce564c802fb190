#pragma once

#include <sys/eventfd.h>

#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "cli/process/descriptor.h"
#include "core/base/assert.h"

namespace anchor::cli {

// Lets other threads wake the one that waits in poll(2), and hand it notes to print. Thread-safe.
class Mailbox {
 public:
  Mailbox() { ANCHOR_ASSERT(event_.number() >= 0); }

  // Readable after wake() or post(), until take().
  int descriptor() const { return event_.number(); }
  void wake() const { ::eventfd_write(event_.number(), 1); }
  void post(std::string note) {
    const std::scoped_lock lock(mutex_);
    notes_.push_back(std::move(note));
    wake();
  }
  std::vector<std::string> take() {
    const std::scoped_lock lock(mutex_);
    eventfd_t count = 0;
    ::eventfd_read(event_.number(), &count);
    return std::exchange(notes_, {});
  }

 private:
  const Descriptor event_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::mutex mutex_;
  std::vector<std::string> notes_;
};

}  // namespace anchor::cli
