#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/actors/simulation.h"

namespace anchor::sim {

struct SwarmOptions {
  // The options for each seed. Their own seed is ignored.
  SimulationOptions simulation{};
  // If not empty, these profiles share the time in proportion to their weights.
  struct Share {
    const Profile* profile;
    int weight;
  };
  std::vector<Share> shares{};
  std::uint64_t first_seed = 1;
  // If nullopt, as many seeds run as the budget allows.
  std::optional<std::uint64_t> last_seed{};
  // If nullopt, the swarm runs until the last seed.
  std::optional<Duration> budget{};
  std::size_t jobs = 1;
  // Whether to continue after a violation.
  bool keep_going = false;
  // Called from time to time; may be null.
  std::function<void(std::uint64_t seeds, std::uint64_t events)> progress{};
};

struct SwarmViolation {
  std::uint64_t seed = 0;
  const Profile* profile = nullptr;
  ExitCode kind = ExitCode::kSafety;
  std::string invariant;
};

struct SwarmResult {
  std::uint64_t seeds = 0;
  Totals totals{};
  double wall_seconds = 0;
  // In the order of their seeds.
  std::vector<SwarmViolation> violations{};
};

// Runs seeds in child processes, so that a crash ends only one seed. Runs some seeds twice, to
// check that both runs are the same.
SwarmResult run_swarm(const SwarmOptions& options);

// Returns the command that runs a seed again.
std::string replay_line(const SimulationOptions& options, std::uint64_t seed);

}  // namespace anchor::sim
