#pragma once

#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>

#include "cli/backup/object_names.h"
#include "cli/process/boot_clock.h"

namespace anchor::cli::backup {

// Reads the wall clock, and notices its jumps by comparing it with the boot clock. Each time that
// goes into a backup comes from here, so that even a short jump cannot date an object unnoticed.
// Thread-safe.
class AgentClock {
 public:
  AgentClock() { now_ms(); }

  // Returns the Unix time.
  std::uint64_t now_ms();
  // Returns the oldest jump that is not recorded in the backup yet.
  std::optional<ClockJump> unrecorded_jump();
  // Call when that jump is recorded.
  void jump_recorded();

 private:
  std::mutex mutex_;
  std::uint64_t last_ms_ = 0;
  std::optional<BootClock::time_point> last_read_;
  std::deque<ClockJump> unrecorded_;
};

// A Unix time whose age grows by the boot clock once it is set. Thread-safe.
class AgingTime {
 public:
  // Zero means that the time is unknown.
  void set(std::uint64_t time_ms);
  std::uint64_t get() const;
  // Returns nullopt if the time is unknown.
  std::optional<std::uint64_t> age_ms() const;

 private:
  mutable std::mutex mutex_;
  std::uint64_t time_ms_ = 0;
  std::uint64_t age_when_set_ms_ = 0;
  BootClock::time_point set_at_;
};

std::uint64_t elapsed_ms(BootClock::time_point since);
// Returns the later time, unless the known one is in the future, and so from a wrong clock.
std::uint64_t later_of(std::uint64_t known_ms, std::uint64_t new_ms);

}  // namespace anchor::cli::backup
