#pragma once

#include <cstdint>

#include "core/base/random.h"
#include "core/base/time.h"
#include "sim/world/event_queue.h"

namespace anchor::sim {

// The world's time, its future events, and the hash of its past.
//
// All events of an instant precede the actions of that instant. So a replay, which has no actors,
// keeps the order of the run that was recorded.
class Timeline {
 public:
  Instant now() const { return now_; }
  Instant next_time() const { return queue_.next_time(); }

  void at(Instant time, EventQueue::Event event) {
    queue_.schedule(time == now_ && !in_event_ ? time + 1us : time, std::move(event));
  }
  void after(Duration delay, EventQueue::Event event) { at(now_ + delay, std::move(event)); }
  // Runs all events up to `end`. Requires: `end` is not before now().
  void run_until(Instant end);

  // Counts an event that had an effect.
  void count_event() { ++events_; }
  std::uint64_t event_count() const { return events_; }
  void note(std::uint64_t value) { hash_ = mix64(hash_ ^ value); }
  std::uint64_t hash() const { return hash_; }

 private:
  void check_rest();

  Instant now_{};
  EventQueue queue_;
  bool in_event_ = false;
  std::uint64_t events_ = 0;
  Instant period_end_{};
  std::uint64_t events_before_period_ = 0;
  std::uint64_t hash_ = 0;
};

}  // namespace anchor::sim
