#pragma once

#include <chrono>
#include <deque>
#include <optional>
#include <vector>

#include "cli/process/guard.h"
#include "core/base/time.h"

namespace anchor::cli {

// Returns whether a terminal sends this signal to pause a job.
bool pauses_job(int signal);

// Decides which of anchorctl's signals its command still lacks, by the table in guard.h.
//
// systemd signals the processes of a unit one after another. So each signal is held for a moment,
// in which the guard and the witness can report it too. Signals keep their order.
class SignalRelay {
 public:
  using Clock = std::chrono::steady_clock;
  // Long enough for a sender on a busy machine, and too short for a person to notice.
  static constexpr Duration kHeldFor = 100ms;

  // Records a signal for anchorctl.
  void received(int signal, Clock::time_point now);
  // Records kWitnessGot or kGuardGot. Requires: received() was called for all signals that arrived
  // before this report.
  void reported(const GuardReport& report, Clock::time_point now);

  // Returns when take_orders() has work; nullopt if no signal is held.
  std::optional<Clock::time_point> next_due() const;
  // Returns the orders for the signals that have been held long enough.
  std::vector<GuardOrder> take_orders(Clock::time_point now);

 private:
  struct Held {
    int signal = 0;
    Clock::time_point due{};
    bool for_anchorctl = false;
    bool for_witness = false;
    bool for_guard = false;
  };

  std::deque<Held> held_;
};

}  // namespace anchor::cli
