#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "core/base/time.h"
#include "core/replica/replica_io.h"
#include "io/storage/file.h"
#include "io/system/memory_budget.h"

namespace anchor::server {

// Compares this process's memory with its limit, on a thread of its own: memory also grows while
// the loop does not run yet, and on other threads. The nearer the limit, the more often it looks.
// Any thread may call the functions.
class MemoryWatch {
 public:
  // `exhausted` is called on the watch's thread, with a message for the operator, when the kernel
  // is about to kill the process. It must end the process.
  explicit MemoryWatch(std::function<void(const std::string&)> exhausted);
  ~MemoryWatch();
  MemoryWatch(const MemoryWatch&) = delete;
  MemoryWatch& operator=(const MemoryWatch&) = delete;

  io::MemoryBudget budget() const { return io::MemoryBudget(limit_bytes_); }
  MemoryRoom room() const { return room_; }
  std::uint64_t resident_bytes() const;

  // Sets the sizes from which that message derives the memory needed: of the state that this server
  // has or is loading, and of the quota, if known. Room is kept for deleting all keys at once.
  // Call it on one thread only.
  void expect(std::uint64_t state_bytes, std::uint64_t quota_bytes = 0, std::uint64_t keys = 0);

 private:
  void run();
  // Returns the time until the next look.
  Duration look();
  std::string message(std::uint64_t limit) const;

  const std::function<void(const std::string&)> exhausted_;
  const Result<io::File> statm_;  // stays open, since descriptors may run out
  std::atomic<std::uint64_t> limit_bytes_;
  std::atomic<MemoryRoom> room_ = MemoryRoom::kAmple;
  std::atomic<std::uint64_t> state_bytes_ = 0;
  std::atomic<std::uint64_t> quota_bytes_ = 0;
  std::atomic<std::uint64_t> keys_ = 0;
  bool avoids_huge_pages_ = false;
  std::mutex mutex_;
  std::condition_variable wake_;
  bool stops_ = false;
  std::thread thread_;  // last: the other members exist when the thread starts
};

}  // namespace anchor::server
