#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace anchor {

// Limits the bytes of the writes that this server has handed to the leader's log, when the links or
// disks carry less than its clients write. All writes would otherwise queue until they time out,
// with unknown outcomes. Those that wait here can still be refused.
//
// There is no limit until a write has timed out, since a limit would also hold back TCP's slow
// start.
class WriteWindow {
 public:
  struct Ticket {
    Instant sent{};
    std::uint64_t bytes = 0;  // zero: no write is in the window
    // The bytes in the window with this write.
    std::uint64_t backlog_bytes = 0;
  };

  // Sets the time of a sync. A write waits for that whatever its size, so a smaller window does not
  // help.
  void set_sync_time(Duration time) { sync_time_ = time; }
  bool is_open() const { return !limit_bytes_ || bytes_ < *limit_bytes_; }
  // Returns how long a write of this size is likely to take; zero if there is no sign of a delay.
  Duration time_for(std::uint64_t bytes) const;

  Ticket enter(std::uint64_t bytes, Instant now);
  // Call when the write was answered or has timed out. Both clear the ticket.
  void finish(Ticket& ticket, Instant now);
  // Call if it was not applied, and so says nothing about the speed.
  void cancel(Ticket& ticket);

 private:
  // The window holds what gets through in this time.
  Duration window_time() const;

  Duration sync_time_{};
  std::uint64_t bytes_ = 0;
  std::optional<std::uint64_t> limit_bytes_;
  Instant last_slow_write_{};
};

}  // namespace anchor
