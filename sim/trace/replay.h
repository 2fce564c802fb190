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
  // Called for each line that has no effect, with the reason.
  std::function<void(const TraceLine&, const std::string&)> skipped{};
};

// Runs a trace. An `expect` line that does not hold violates the invariant "expectation". Requires:
// check_setup() accepts the trace's setup.
SimulationResult replay(const Trace& trace, const ReplayOptions& options = {});

// Turns the violation that the trace expects into a success, and its absence into a violation.
void judge_expected_violation(const Trace& trace, SimulationResult& result);

}  // namespace anchor::sim
