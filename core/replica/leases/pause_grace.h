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

  // Returns whether something that is due at this time must not expire yet.
  bool defers(Instant due) const { return current_ && due > current_->paused_at; }
  // Returns the time up to which things may expire.
  Instant horizon(Instant now) const { return current_ ? current_->paused_at : now; }

 private:
  struct Period {
    Instant paused_at;
    Duration left;
  };

  std::optional<Period> current_;
  std::optional<Period> next_;
};

}  // namespace anchor
