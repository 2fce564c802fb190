#include "cli/agent/agent_clock.h"

#include <algorithm>

#include "core/base/time.h"
#include "io/system/wall_clock.h"

namespace anchor::cli::backup {

std::uint64_t AgentClock::now_ms() {
  const std::lock_guard lock(mutex_);
  BootClock::time_point read;
  std::uint64_t time_ms = 0;
  // A pause between the two readings would look like a jump.
  do {
    read = BootClock::now();
    time_ms = io::unix_now_ms();
  } while (BootClock::now() - read > 100ms);
  if (last_read_) {
    const std::uint64_t due_ms = last_ms_ + static_cast<std::uint64_t>((read - *last_read_) / 1ms);
    if (time_ms > due_ms + kClockJumpMs || due_ms > time_ms + kClockJumpMs)
      unrecorded_.push_back({due_ms, time_ms});
  }
  last_read_ = read;
  last_ms_ = time_ms;
  return time_ms;
}

std::optional<ClockJump> AgentClock::unrecorded_jump() {
  now_ms();
  const std::lock_guard lock(mutex_);
  return unrecorded_.empty() ? std::nullopt : std::optional(unrecorded_.front());
}

void AgentClock::jump_recorded() {
  const std::lock_guard lock(mutex_);
  unrecorded_.pop_front();
}

void AgingTime::set(std::uint64_t time_ms) {
  const std::lock_guard lock(mutex_);
  if (time_ms == time_ms_) return;
  time_ms_ = time_ms;
  age_when_set_ms_ = io::ms_since(time_ms);
  set_at_ = BootClock::now();
}

std::uint64_t AgingTime::get() const {
  const std::lock_guard lock(mutex_);
  return time_ms_;
}

std::optional<std::uint64_t> AgingTime::age_ms() const {
  const std::lock_guard lock(mutex_);
  return time_ms_ == 0 ? std::nullopt : std::optional(age_when_set_ms_ + elapsed_ms(set_at_));
}

std::uint64_t elapsed_ms(BootClock::time_point since) {
  return static_cast<std::uint64_t>((BootClock::now() - since) / 1ms);
}

std::uint64_t later_of(std::uint64_t known_ms, std::uint64_t new_ms) {
  return known_ms > io::unix_now_ms() + kClockJumpMs ? new_ms : std::max(known_ms, new_ms);
}

}  // namespace anchor::cli::backup
