#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/actors/simulation.h"

namespace anchor::sim {

// An operator's question: what do clients notice of these faults, with these options?
struct WhatIf {
  struct Fault {
    Instant at;
    Action action;
  };

  Setup setup{};
  std::vector<Fault> faults{};  // in the order of their times
  Duration time{};
  // Clients begin a write this often, at each server in turn, and do not repeat it.
  Duration write_interval = 50ms;
  Duration write_timeout = 5s;
};

// One seed's answer. Everything counts from the first acknowledged write.
struct Trial {
  // The longest time from a fault to the first acknowledgement of a write that began after it.
  // Nullopt if there was none before the end.
  std::optional<Duration> failover{};
  std::optional<Duration> usual_latency{};  // the median
  std::uint64_t writes = 0;
  std::uint64_t refused = 0;
  std::uint64_t unknown = 0;
  std::uint64_t elections = 0;
  std::uint64_t skipped_faults = 0;
  Duration simulated{};
  std::optional<Violation> violation{};
};

Trial try_seed(const WhatIf& question, std::uint64_t seed, const Observe& observe = nullptr);

}  // namespace anchor::sim
