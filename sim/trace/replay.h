#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "sim/actors/simulation.h"
#include "sim/trace/trace.h"

namespace anchor::sim {

struct ReplayOptions {
  Observe observe{};
  // The replay stops after this line of the file, or at this time.
  std::optional<std::size_t> last_line{};
  std::optional<Instant> until{};
  // Called for each line that cannot be performed.
  LineReport skipped{};
  // Called for each line that is performed, but does nothing or something else than it says; some
  // calls come only at the end. The line may be a setting.
  LineReport noted{};
  // Called when a line is due.
  std::function<void(const TraceLine&)> begins{};
  // Called after the last step. It may let the world run on.
  std::function<void()> after_steps{};
};

// Runs a trace. An `expect` line that does not hold violates the invariant "expectation". Requires:
// check_setup() accepts the trace's setup.
SimulationResult replay(const Trace& trace, const ReplayOptions& options = {});

// Turns the violation that the trace expects into a success, and its absence into a violation.
void judge_expected_violation(const Trace& trace, SimulationResult& result);

}  // namespace anchor::sim
