#include "cli/process/signal_relay.h"

#include <algorithm>
#include <csignal>
#include <ranges>

namespace anchor::cli {
namespace {

// Returns whether the kernel drops the first signal if it is still pending when the second comes.
bool is_dropped_by(int earlier, int later) {
  return (earlier == SIGCONT && pauses_job(later)) || (pauses_job(earlier) && later == SIGCONT);
}

}  // namespace

bool pauses_job(int signal) {
  return signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU;
}

void SignalRelay::received(int signal, Clock::time_point now) {
  Held held{.signal = signal};
  const auto reported_first = std::ranges::find_if(
      held_, [&](const Held& each) { return each.signal == signal && !each.for_anchorctl; });
  if (reported_first != held_.end()) {
    held = *reported_first;
    held_.erase(reported_first);
  }
  held.for_anchorctl = true;
  held.due = now + kHeldFor;
  held_.push_back(held);
}

// A report counts for all held signals of its number, because the kernel merges equal signals that
// are pending. Also, timeout(1) signals first its child and then the process group. It counts for
// the earlier signals that it may have dropped too: passed on late, they would undo it.
void SignalRelay::reported(const GuardReport& report, Clock::time_point now) {
  if (std::ranges::count(held_, report.number, &Held::signal) == 0)
    held_.push_back({.signal = report.number, .due = now + kHeldFor});
  bool is_earlier = false;
  for (Held& held : held_ | std::views::reverse) {
    is_earlier |= held.signal == report.number;
    if (held.signal != report.number && !(is_earlier && is_dropped_by(held.signal, report.number)))
      continue;
    (report.kind == GuardReport::Kind::kWitnessGot ? held.for_witness : held.for_guard) = true;
  }
}

std::optional<SignalRelay::Clock::time_point> SignalRelay::next_due() const {
  return held_.empty() ? std::nullopt : std::optional(held_.front().due);
}

std::vector<GuardOrder> SignalRelay::take_orders(Clock::time_point now) {
  std::vector<GuardOrder> orders;
  for (; !held_.empty() && held_.front().due <= now; held_.pop_front()) {
    const Held& held = held_.front();
    if (!held.for_anchorctl || (held.for_witness && held.for_guard)) continue;
    orders.push_back(
        {.kind = held.for_witness ? GuardOrder::Kind::kGroupSignal : GuardOrder::Kind::kSignal,
         .signal = held.signal});
  }
  return orders;
}

}  // namespace anchor::cli
