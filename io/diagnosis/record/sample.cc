#include "io/diagnosis/record/sample.h"

#include <algorithm>

namespace anchor::record {
namespace {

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

void Sample::merge(const Sample& next) {
  end_ms = next.end_ms;
  length_ms += next.length_ms;
  for (std::size_t at = 0; at < kFigures.size(); ++at) {
    figures[at] = kFigures[at].merge == FigureRow::kSum ? figures[at] + next.figures[at]
                                                        : std::max(figures[at], next.figures[at]);
  }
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
