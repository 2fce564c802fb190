#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "sim/actors/driver.h"
#include "sim/actors/profile.h"
#include "sim/world/violation.h"

namespace anchor::sim {

// Called before a world starts, to add witnesses.
using Observe = std::function<void(Driver&)>;

struct SimulationOptions {
  std::uint64_t seed = 0;
  // If nullopt, the seed decides.
  std::optional<std::size_t> nodes{};
  // Simulated time with faults. After it the simulation continues for a while to check recovery.
  Duration time = 60s;
  const Profile* profile = nullptr;
  // The faults also end after this many events. A run that is cut short in this way checks the
  // recovery only for some seeds, and otherwise ends with a lull. Runs of the profiles steady,
  // placement, memory and skew-harm are not cut.
  std::optional<std::uint64_t> events{};
};

// What a run has counted.
struct Totals {
  void add(const Totals& other);

  std::uint64_t events = 0;
  std::uint64_t elections = 0;
  Duration simulated{};
  FaultCounts faults{};
  AccessCounts access{};
  EtcdCounts etcd{};
  CompressionCounts compression{};
  // Operations by their outcome.
  std::uint64_t writes = 0;
  std::uint64_t reads = 0;
  std::uint64_t refused = 0;
  std::uint64_t unknown = 0;
  // Operations that the second check of linearizability has explained.
  std::uint64_t searched = 0;
  Excuses excuses{};
};

struct SimulationResult : Totals {
  std::optional<Violation> violation{};
  std::size_t nodes = 0;
  std::uint64_t hash = 0;
  // Why the run is beyond repair; else empty.
  std::string excuse{};
};

// From now on a failed assertion in this process throws a Violation, so that the run can still be
// written down.
void throw_on_assertions();

// Starts a world, lets `act` drive it, and runs the last checks.
SimulationResult run_world(const Setup& setup, const Observe& observe,
                           const std::function<void(Driver&)>& act);

// Simulates one cluster. Faults and load come first, with safety checks after every event. Then a
// quorum is healed while the other nodes stay broken, and the quorum must serve (liveness). The
// result depends on the options alone.
SimulationResult simulate(const SimulationOptions& options, const Observe& observe = nullptr);

}  // namespace anchor::sim
