#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <expected>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "cli/command/output.h"
#include "core/base/time.h"

namespace anchor::cli {

// Merges the events of several nodes in order of time. Each node is read by its own thread. An
// event is held back for a moment, in case earlier ones are still on their way. It waits no longer
// than that, even if the clock of its node is ahead.
class EventMerger {
 public:
  using Json = nlohmann::ordered_json;

  // Adds an event. `time` is in RFC 3339 format, as nodes write it, so that text order is time
  // order.
  void add(const std::string& time, Json event) {
    const std::lock_guard lock(mutex_);
    waiting_.push_back({Clock::now(), time, std::move(event)});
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
      const Clock::time_point due = waiting_.front().added + kMoment;
      if (due <= Clock::now()) {
        const auto end = std::ranges::upper_bound(waiting_, due, {}, &Waiting::added);
        const auto first = std::ranges::min_element(waiting_.begin(), end, {}, &Waiting::time);
        Json event = std::move(first->event);
        waiting_.erase(first);
        return event;
      }
      changed_.wait_until(lock, due);
    }
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr Duration kMoment = std::chrono::milliseconds(200);
  struct Waiting {
    Clock::time_point added;
    std::string time;
    Json event;
  };

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Waiting> waiting_;
  std::optional<Failure> failure_;
  std::atomic<bool> closed_ = false;
};

}  // namespace anchor::cli
