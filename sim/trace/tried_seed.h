#pragma once

#include <cstdint>

#include "sim/actors/what_if.h"
#include "sim/trace/replay.h"

namespace anchor::sim {

// An operator's question: what do clients notice of these faults, with these options?
struct WhatIf {
  Trace faults{};  // actions, each with a time
  Duration time{};
  Prober::Load load{};
};

struct TriedSeed : Trial {
  SimulationResult result{};
};

// Replays the faults with this seed while the clients of a Prober write.
TriedSeed try_seed(WhatIf question, std::uint64_t seed, ReplayOptions options = {});

}  // namespace anchor::sim
