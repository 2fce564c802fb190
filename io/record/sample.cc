#include "io/record/sample.h"

#include <algorithm>

namespace anchor::record {
namespace {

constexpr auto kFigureNames = std::to_array<std::string_view>({"writes",
                                                               "reads",
                                                               "failed_requests",
                                                               "syncs",
                                                               "loop_cpu_us",
                                                               "run_queue_us",
                                                               "throttled_us",
                                                               "major_faults",
                                                               "cpu_pressure_us",
                                                               "memory_pressure_us",
                                                               "io_pressure_us",
                                                               "write_p99_us",
                                                               "read_p99_us",
                                                               "slowest_write_us",
                                                               "slowest_read_us",
                                                               "oldest_request_us",
                                                               "standstill_us",
                                                               "standstill_cpu_us",
                                                               "slowest_step_us",
                                                               "slowest_sync_us",
                                                               "oldest_sync_us",
                                                               "slowest_commit_us",
                                                               "election_timeout_ms",
                                                               "clock_ahead_ms",
                                                               "clock_behind_ms",
                                                               "resident_bytes",
                                                               "swapped_bytes",
                                                               "leads",
                                                               "leaderless",
                                                               "stopping",
                                                               "repairing",
                                                               "slow_disk",
                                                               "starved",
                                                               "short_of_disk",
                                                               "short_of_memory",
                                                               "overloaded",
                                                               "over_quota",
                                                               "saves_snapshot",
                                                               "knows_throttling",
                                                               "knows_pressure"});
static_assert(kFigureNames.size() == kFigureCount);

void merge_link(Link& link, const Link& next) {
  link.slowest_round_trip_us = std::max(link.slowest_round_trip_us, next.slowest_round_trip_us);
  link.oldest_pending_us = std::max(link.oldest_pending_us, next.oldest_pending_us);
  link.match_lag = std::max(link.match_lag, next.match_lag);
  link.disconnected |= next.disconnected;
  if (next.clock_error_ms == 0) return;
  link.clock_ahead_ms = next.clock_ahead_ms;
  link.clock_error_ms = next.clock_error_ms;
}

}  // namespace

std::string_view name_of(Figure figure) {
  return kFigureNames[std::to_underlying(figure)];
}

std::optional<Figure> figure_named(std::string_view name) {
  const auto* const found = std::ranges::find(kFigureNames, name);
  if (found == kFigureNames.end()) return std::nullopt;
  return static_cast<Figure>(found - kFigureNames.begin());
}

void Sample::merge(const Sample& next) {
  constexpr std::size_t kSums = std::to_underlying(Figure::kWriteP99Us);
  end_ms = next.end_ms;
  length_ms += next.length_ms;
  for (std::size_t at = 0; at < kSums; ++at) figures[at] += next.figures[at];
  for (std::size_t at = kSums; at < kFigureCount; ++at)
    figures[at] = std::max(figures[at], next.figures[at]);
  for (const Link& link : next.links) {
    const auto own = std::ranges::lower_bound(links, link.peer, {}, &Link::peer);
    if (own != links.end() && own->peer == link.peer) {
      merge_link(*own, link);
    } else {
      links.insert(own, link);
    }
  }
  if (next.busiest.work > busiest.work || busiest.kind.empty()) busiest = next.busiest;
}

}  // namespace anchor::record
