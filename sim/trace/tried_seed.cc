#include "sim/trace/tried_seed.h"

#include <optional>
#include <utility>

namespace anchor::sim {

TriedSeed try_seed(WhatIf question, std::uint64_t seed, ReplayOptions options) {
  question.faults.setup.seed = seed;
  std::optional<Prober> prober;
  Trial trial;
  options.observe = [&, observe = options.observe](Driver& driver) {
    if (observe) observe(driver);
    prober.emplace(driver, question.load, Instant(question.time));
  };
  options.after_steps = [&] { trial = prober->finish(); };
  SimulationResult result = replay(question.faults, options);
  return {trial, std::move(result)};
}

}  // namespace anchor::sim
