#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/time.h"

namespace anchor {

// Delays the expiry of leases and sessions after the leader's process has not run, as in a paused
// virtual machine. Renewals that were sent in time may still wait in its sockets, or at followers.
//
// What has become due since a pause began expires only after a grace period. That lasts as long as
// the pause, up to a limit, and counts only time in which the leader runs. All pauses within it
// share the next grace period, so nothing waits for more than two.
//
// Renewals also wait while a follower's path drops large packets (core/raft/blockage.h). What has
// become due since then expires later, by the time in which such a leader is replaced.
class PauseGrace {
 public:
  // Call at the start of each step of a leader. More than `usual` since its last step is a pause.
  void step(Instant last_step, Instant now, Duration usual, Duration longest_grace) {
    const Duration gap = now - last_step;
    if (current_) current_->left -= std::min(gap, usual);
    if (current_ && current_->left <= Duration()) current_ = std::exchange(next_, std::nullopt);
    if (gap <= usual) return;
    std::optional<Period>& period = current_ ? next_ : current_;
    if (!period) period = Period{last_step, Duration()};
    period->left = std::max(period->left, std::min(gap, longest_grace));
  }

  // Call before step(), with the time since which forwarded requests may be held up.
  void follow_paths(std::optional<Instant> held_up_since, Instant now) {
    constexpr Duration kLongestDelay = 15s;
    // For a new connection, and for the news that its path is blocked.
    constexpr Duration kAfterwards = 2s;
    if (held_up_since) {
      held_up_ = {held_up_ ? held_up_->since : *held_up_since, now};
    } else if (held_up_ && now - held_up_->seen > kAfterwards) {
      held_up_.reset();
    }
    path_horizon_ = held_up_ ? std::max(held_up_->since, now - kLongestDelay) : Instant::max();
  }

  // Returns whether something that is due at this time must not expire yet.
  bool defers(Instant due) const { return due > horizon(Instant::max()); }
  // Returns the time up to which things may expire.
  Instant horizon(Instant now) const {
    return std::min(current_ ? current_->paused_at : now, path_horizon_);
  }

 private:
  struct Period {
    Instant paused_at;
    Duration left;
  };
  struct HeldUp {
    Instant since;
    Instant seen;
  };

  std::optional<Period> current_;
  std::optional<Period> next_;
  std::optional<HeldUp> held_up_;
  Instant path_horizon_ = Instant::max();
};

}  // namespace anchor
