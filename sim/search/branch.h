#pragma once

#include <cstdint>
#include <span>

#include "sim/actors/simulation.h"

namespace anchor::sim {

// A point at which a run takes another future (Driver::branch_off).
struct Fork {
  std::uint64_t step = 0;  // as in Processes::step_count()
  std::uint64_t seed = 0;
};

// Simulates the branch of a seed that takes these forks, which are in the order of their steps.
SimulationResult simulate_branch(const SimulationOptions& options, std::span<const Fork> forks,
                                 const Observe& observe = nullptr);

}  // namespace anchor::sim
