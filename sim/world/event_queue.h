#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/time.h"

namespace anchor::sim {

// Holds events in the order of their times. Events of the same time keep the order in which they
// were scheduled.
class EventQueue {
 public:
  using Event = std::function<void()>;

  // Returns Instant::max() if the queue is empty.
  Instant next_time() const { return heap_.empty() ? Instant::max() : heap_.front().at; }

  void schedule(Instant at, Event event) {
    heap_.push_back({at, ++last_ordinal_, std::move(event)});
    std::ranges::push_heap(heap_, kLater);
  }

  // Requires: not empty.
  Event take() {
    ANCHOR_ASSERT(!heap_.empty());
    std::ranges::pop_heap(heap_, kLater);
    Event event = std::move(heap_.back().event);
    heap_.pop_back();
    return event;
  }

 private:
  struct Entry {
    Instant at;
    std::uint64_t ordinal;
    Event event;
  };
  static constexpr auto kLater = [](const Entry& a, const Entry& b) {
    return a.at != b.at ? a.at > b.at : a.ordinal > b.ordinal;
  };

  std::vector<Entry> heap_;
  std::uint64_t last_ordinal_ = 0;
};

}  // namespace anchor::sim
