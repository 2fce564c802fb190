#include "server/node/node_clock.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "io/diagnosis/health/troubles.h"
#include "io/text/human_text.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

// Returns the Unix time minus the Instant. `before` is an Instant that was read just now.
Duration wall_clock_offset(Instant before) {
  // A pause between the two clocks would look like a jump.
  constexpr Duration kPause = 100ms;
  while (true) {
    const auto wall = std::chrono::system_clock::now().time_since_epoch();
    const Instant after = boottime_now();
    if (after - std::exchange(before, after) < kPause)
      return std::chrono::duration_cast<Duration>(wall) - after.time_since_epoch();
  }
}

std::string clock_distance_text(Duration distance) {
  return monitor::age(std::chrono::round<std::chrono::seconds>(std::chrono::abs(distance)));
}

std::optional<monitor::Warning> clock_warning(Duration ahead, const std::string& other) {
  if (std::chrono::abs(ahead) < monitor::kWrongClock) return std::nullopt;
  return monitor::Warning{
      "its clock is " + clock_distance_text(ahead) +
          (ahead > Duration() ? " ahead of " : " behind ") + other,
      "check the time synchronisation of the machines, for example with timedatectl"};
}

}  // namespace

std::optional<WallClock> NodeClock::input_for(Instant now) {
  // The two clocks are read one after the other, so their distance varies a little.
  constexpr Duration kJitter = 5ms;
  const Duration offset = wall_clock_offset(now);
  if (const auto known = clocks().own()) {
    const Duration jump = offset - *known;
    if (std::chrono::abs(jump) < kJitter) return std::nullopt;
    if (std::chrono::abs(jump) >= monitor::kWrongClock && jumps_.admits(now)) {
      log_.warn("the clock of this machine has jumped " + clock_distance_text(jump) +
                (jump > Duration() ? " forward" : " back"));
    }
  }
  return WallClock{offset + now.time_since_epoch()};
}

void NodeClock::tick() {
  if (!replica_.raft().leader()) return;
  const auto found = warning();
  if (std::exchange(differs_, found.has_value()) == found.has_value()) return;
  if (!found) return log_.info("the clock of this machine agrees with the other members again");
  log_.warn("this server's time differs: " + found->text + "; " + found->next);
}

NodeClock::Time NodeClock::cluster_time() const {
  const Instant now = boottime_now();
  const auto seconds = [now](Duration offset) {
    return static_cast<std::uint64_t>(std::max(offset + now.time_since_epoch(), Duration()) / 1s);
  };
  const WallClocks::Reading reading = clocks().reading_with(wall_clock_offset(now));
  return {seconds(reading.offset),
          reading.reached ? seconds(std::min(*reading.reached, reading.offset)) : 0};
}

// Without a leader, what is known about the other clocks may be old.
std::optional<monitor::Warning> NodeClock::warning() const {
  const auto own = clocks().own();
  const auto& reading = clocks().reading();
  if (!own || !reading || !replica_.raft().leader()) return std::nullopt;
  if (reading->agreed) return clock_warning(*own - reading->offset, "the majority's");
  for (const auto& [id, clock] : clocks().of_others()) {
    if (!clock.counts_until) continue;
    if (auto found = clock_warning(*own - clock.offset,
                                   id.name() + "'s, and no majority agrees on the time"))
      return found;
  }
  return std::nullopt;
}

}  // namespace anchor::server
