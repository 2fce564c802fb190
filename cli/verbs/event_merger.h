#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <expected>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "cli/command/output.h"
#include "core/base/time.h"

namespace anchor::cli {

// Merges the events of several nodes in order of time. Each node is read by its own thread. An
// event is held back for a moment, in case earlier ones are still on their way.
class EventMerger {
 public:
  using Json = nlohmann::ordered_json;

  // Adds an event. `time` is in RFC 3339 format, as nodes write it, so that text order is time
  // order.
  void add(const std::string& time, Json event) {
    const std::lock_guard lock(mutex_);
    waiting_.emplace(time, Waiting{Clock::now() + kMoment, std::move(event)});
    changed_.notify_one();
  }

  // Call when no more events will be taken.
  void close() { closed_ = true; }
  bool closed() const { return closed_; }

  // Makes next() return this failure.
  void fail(Failure failure) {
    const std::lock_guard lock(mutex_);
    failure_ = std::move(failure);
    changed_.notify_one();
  }

  // Removes and returns the next event; waits until there is one.
  std::expected<Json, Failure> next() {
    std::unique_lock lock(mutex_);
    while (true) {
      changed_.wait(lock, [this] { return failure_ || !waiting_.empty(); });
      if (failure_) return std::unexpected(*failure_);
      const Clock::time_point due = waiting_.begin()->second.due;
      if (due <= Clock::now()) return std::move(waiting_.extract(waiting_.begin()).mapped().event);
      changed_.wait_until(lock, due);
    }
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr Duration kMoment = std::chrono::milliseconds(200);
  struct Waiting {
    Clock::time_point due;
    Json event;
  };

  std::mutex mutex_;
  std::condition_variable changed_;
  std::multimap<std::string, Waiting> waiting_;
  std::optional<Failure> failure_;
  std::atomic<bool> closed_ = false;
};

}  // namespace anchor::cli
