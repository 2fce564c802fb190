#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "sim/actors/simulation.h"
#include "sim/trace/shrink.h"
#include "sim/trace/trace.h"

namespace anchor::sim {

// Ends this process with a signal if its simulation hangs. Call with the count of steps before each
// one, and with zero at the beginning and in a forked child.
void watch_for_hang(std::uint64_t steps);
void stop_watching_for_hang();

// Runs a simulation in this process, and returns a crash or hang as a violation too. Memory may be
// damaged then, so the process should only report and end. `run` must pass its argument to the
// world.
SimulationResult run_contained(const Observe& observe,
                               const std::function<SimulationResult(const Observe&)>& run);

// Replays the trace in a child process, which is ended after `longest` of real time. Returns
// nullopt if all invariants held until then.
std::optional<Failure> failure_in_child(const Trace& trace, Duration longest);

}  // namespace anchor::sim
