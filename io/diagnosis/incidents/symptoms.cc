#include "io/diagnosis/incidents/symptoms.h"

#include <algorithm>
#include <bit>

#include "core/raft/upkeep/measurements.h"
#include "io/diagnosis/health/troubles.h"

namespace anchor::incidents {
namespace rules {

using record::Figure;
using record::Link;
using record::Sample;

namespace {

constexpr std::uint64_t kLateUs = 50'000;
constexpr std::uint64_t kSlowSyncUs = monitor::kSlowSync / 1us;
constexpr std::int64_t kWrongClockMs = monitor::kWrongClock / 1ms;

bool takes_percent(std::uint64_t us, const Sample& sample, std::uint64_t percent) {
  return us > sample.length_ms * 10 * percent;
}

// Returns 0 below the limit, and one more for each factor of four, up to 3.
std::uint64_t grade_of(std::uint64_t value, std::uint64_t limit) {
  return value < limit ? 0 : value < 4 * limit ? 1 : value < 16 * limit ? 2 : 3;
}

}  // namespace

std::uint64_t sync_us(const Sample& sample) {
  return std::max(sample["slowest_sync_us"], sample["oldest_sync_us"]);
}

std::uint64_t request_us(const Sample& sample) {
  return std::max({sample["write_p99_us"], sample["read_p99_us"], sample["oldest_request_us"]});
}

std::uint64_t round_trip_us(const Link& link) {
  return std::max(link.slowest_round_trip_us, link.oldest_pending_us);
}

bool is_late(const Sample& sample) {
  constexpr std::uint64_t kStarvedUs = raft::Measurements::kStarvedLag / 1us;
  const bool starved = sample["starved"] != 0 || is_throttled(sample);
  return sample["standstill_us"] >= (starved ? kStarvedUs : kLateUs);
}

bool is_throttled(const Sample& sample) {
  return takes_percent(sample["throttled_us"], sample, 20);
}

bool is_busy(const Sample& sample) {
  const std::uint64_t used = sample["loop_cpu_us"];
  return takes_percent(used, sample, 20) &&
         takes_percent(used + sample["run_queue_us"], sample, 60);
}

bool has_slow_sync(const Sample& sample) {
  return sync_us(sample) >= kSlowSyncUs;
}

bool has_wrong_clock(const Sample& sample) {
  return std::max(sample["clock_ahead_ms"], sample["clock_behind_ms"]) >= kWrongClockMs;
}

bool is_silent(const Link& link) {
  return link.disconnected ||
         (link.slowest_round_trip_us == 0 && link.oldest_pending_us >= 1'000'000);
}

// A longer timeout prevents elections, but clients wait just as long.
bool is_slow(const Link& link) {
  constexpr std::uint64_t kDefaultTimeoutMs = 300;
  return monitor::is_long_round_trip(round_trip_us(link), kDefaultTimeoutMs);
}

bool shows_wrong_clock(const Link& link) {
  return link.clock_error_ms != 0 && link.clock_error_ms < kWrongClockMs / 2 &&
         (link.clock_ahead_ms >= kWrongClockMs || link.clock_ahead_ms <= -kWrongClockMs);
}

}  // namespace rules

std::uint64_t symptoms_of(const record::Sample& sample) {
  using namespace rules;
  std::uint64_t bits = 0;
  const auto add = [&](std::uint64_t value, int width = 1) {
    bits = std::rotl(bits, width) ^ value;
  };
  for (const Link& link : sample.links) {
    add(1);
    add(is_silent(link));
    add(is_slow(link) && !is_silent(link) ? grade_of(round_trip_us(link), kSlowRequestUs) : 0, 2);
    add(shows_wrong_clock(link));
  }
  for (const Figure flag : std::to_array<Figure>(
           {"failed_requests", "leads", "leaderless", "stopping", "repairing", "starved",
            "short_of_disk", "short_of_memory", "overloaded", "over_quota"}))
    add(sample[flag] != 0);
  for (const record::SharedLimit& limit : record::kSharedLimits) add(sample[limit.is_near] != 0);
  for (const auto shows : {is_late, is_throttled, is_busy, has_wrong_clock}) add(shows(sample));
  add(grade_of(sample["standstill_us"], kLongDelayUs / 4), 2);
  add(grade_of(sync_us(sample), kSlowSyncUs), 2);
  add(grade_of(request_us(sample), kSlowRequestUs), 2);
  return bits;
}

}  // namespace anchor::incidents
