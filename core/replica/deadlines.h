#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/base/time.h"

namespace anchor {

// Returns the earlier of two deadlines. Nullopt means that there is none.
constexpr std::optional<Instant> earlier(std::optional<Instant> one, std::optional<Instant> other) {
  return one && other ? std::min(one, other) : (one ? one : other);
}

// Deadlines by id. Finds the earliest one in constant time.
template <typename Id>
class Deadlines {
 public:
  std::size_t size() const { return of_.size(); }
  void set(Id id, Instant at) {
    // A new leader adds many ids in ascending order, so the end is tried first.
    const std::size_t before = of_.size();
    const auto found = of_.try_emplace(of_.end(), id, at);
    if (of_.size() == before) {
      order_.erase({found->second, id});
      found->second = at;
    }
    order_.emplace_hint(order_.end(), at, id);
  }
  void erase(Id id) {
    const auto found = of_.find(id);
    if (found == of_.end()) return;
    order_.erase({found->second, id});
    of_.erase(found);
  }
  void clear() {
    of_.clear();
    order_.clear();
  }

  // Returns the earliest deadline; nullopt if there is none.
  std::optional<Instant> next() const {
    return order_.empty() ? std::nullopt : std::optional(order_.begin()->first);
  }
  std::optional<Instant> of(Id id) const {
    const auto found = of_.find(id);
    return found == of_.end() ? std::nullopt : std::optional(found->second);
  }
  // Returns the id with the earliest deadline. Requires: there is one.
  Id first() const { return order_.begin()->second; }
  // Checks up to `count` ids and erases those for which `forget` returns true. Each call continues
  // after the id where the last call stopped, and starts over after the last id.
  template <typename Predicate>
  void sweep(std::size_t count, Predicate forget) {
    for (auto at = of_.upper_bound(swept_); count > 0 && at != of_.end(); --count) {
      swept_ = at->first;
      if (forget(at->first)) {
        order_.erase({at->second, at->first});
        at = of_.erase(at);
      } else {
        ++at;
      }
    }
    if (count > 0) swept_ = Id();
  }

 private:
  std::map<Id, Instant> of_;
  std::set<std::pair<Instant, Id>> order_;
  Id swept_{};
};

// Returns time * parts / of, without overflow of the product. Requires: parts * of is small.
constexpr Duration share(Duration time, std::int64_t parts, std::int64_t of) {
  return time / of * parts + time % of * parts / of;
}

// Returns `time` extended for clock drift: when the result has passed on the fastest allowed clock,
// at least `time` has passed on the slowest.
constexpr Duration lengthened(Duration time, std::int64_t max_clock_drift_ppm) {
  constexpr std::int64_t kMillion = 1'000'000;
  return time + share(time, 2 * max_clock_drift_ppm, kMillion - max_clock_drift_ppm) + 1ms;
}

// The inverse of lengthened(): when `time` has passed on the fastest allowed clock, at least the
// result has passed on the slowest.
constexpr Duration shortened(Duration time, std::int64_t max_clock_drift_ppm) {
  constexpr std::int64_t kMillion = 1'000'000;
  time -= 1ms;
  return time - share(time, 2 * max_clock_drift_ppm, kMillion + max_clock_drift_ppm);
}

}  // namespace anchor
