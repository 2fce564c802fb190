#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "sim/actors/simulation.h"
#include "sim/search/branch.h"

namespace anchor::sim {

struct SwarmViolation {
  SimulationOptions simulation{};
  std::vector<Fork> forks{};  // empty if the seed's own run has the violation
  ExitCode kind = ExitCode::kSafety;
  std::string invariant;
  std::string replay{};  // the command that repeats it
};

struct SwarmResult {
  std::uint64_t seeds = 0;
  Totals totals{};  // of the seeds, without their branches
  double wall_seconds = 0;
  // Situations are counted only with a budget.
  std::uint64_t situations = 0;
  std::uint64_t branches = 0;
  // The time of all jobs together: for each profile, and the part of it that branches have taken.
  std::map<std::string_view, double> seconds{};
  double seconds_in_branches = 0;
  // In the order of their seeds.
  std::vector<SwarmViolation> violations{};
};

struct SwarmOptions {
  // The options for each seed. Their own seed and profile are ignored.
  SimulationOptions simulation{};
  // With a budget, rarity shares out the time (TimeShares). Otherwise the seed selects the profile.
  // Requires: there is at least one.
  std::vector<const Profile*> profiles{};
  std::uint64_t first_seed = 1;
  // If nullopt, as many seeds run as the budget allows.
  std::optional<std::uint64_t> last_seed{};
  // If nullopt, the swarm runs until the last seed.
  std::optional<Duration> budget{};
  // Whether runs branch at rare situations (Explorer). Requires a budget.
  bool branches = false;
  std::size_t jobs = 1;
  // Whether to continue after a violation.
  bool keep_going = false;
  // Called from time to time with the result so far; may be null.
  std::function<void(const SwarmResult&)> progress{};
  // Called for each violation as soon as it is known, and may change it; may be null.
  std::function<void(SwarmViolation&)> found{};
};

// Runs seeds in child processes, so that a crash ends only one seed. Runs some seeds twice, to
// check that both runs are the same.
SwarmResult run_swarm(const SwarmOptions& options);

// Returns the command that runs a seed again.
std::string replay_line(const SimulationOptions& options);

}  // namespace anchor::sim
