#include "sim/world/timeline.h"

#include "sim/world/violation.h"

namespace anchor::sim {

void Timeline::run_until(Instant end) {
  in_event_ = true;
  while (queue_.next_time() <= end) {
    now_ = queue_.next_time();
    queue_.take()();
    check_rest();
  }
  in_event_ = false;
  now_ = end;
}

// Checks that the cluster comes to rest. Servers that answer each message immediately with another
// never do, though no step is idle.
void Timeline::check_rest() {
  constexpr Duration kPeriod = 1s;
  constexpr std::uint64_t kMost = 500'000;  // several times what the busiest seeds need
  if (now_ >= period_end_) {
    period_end_ = now_ + kPeriod;
    events_before_period_ = events_;
  }
  if (events_ - events_before_period_ < kMost) return;
  violated(ExitCode::kLiveness, "comes-to-rest", "more than 500,000 events in one second");
}

}  // namespace anchor::sim
