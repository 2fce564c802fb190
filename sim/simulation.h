#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "sim/cluster.h"
#include "sim/network.h"
#include "sim/profile.h"
#include "sim/violation.h"

namespace anchor::sim {

struct SimulationOptions {
  std::uint64_t seed = 0;
  // If nullopt, the seed decides.
  std::optional<std::size_t> nodes{};
  // Simulated time with faults. After it the simulation continues for a while to check recovery.
  Duration time = 60s;
  const Profile* profile = nullptr;
  // May be null.
  Trace trace{};
};

struct SimulationResult {
  std::optional<Violation> violation{};
  std::size_t nodes = 0;
  std::uint64_t events = 0;
  std::uint64_t steps = 0;
  std::uint64_t elections = 0;
  Duration simulated{};
  FaultCounts faults{};
  AccessCounts access{};
  EtcdCounts etcd{};
  // Operations by their outcome.
  std::uint64_t writes = 0;
  std::uint64_t reads = 0;
  std::uint64_t refused = 0;
  std::uint64_t unknown = 0;
  std::uint64_t hash = 0;
};

// Simulates one cluster. Faults and load come first, with safety checks after every event. Then a
// quorum is healed while the other nodes stay broken, and the quorum must serve (liveness). The
// result depends on the options alone. Failed assertions of the code under test are not caught
// here.
SimulationResult simulate(const SimulationOptions& options);

}  // namespace anchor::sim
