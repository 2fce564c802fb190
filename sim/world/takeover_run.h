#pragma once

#include "core/discovery/standing.h"
#include "sim/world/world_state.h"

namespace anchor::sim {

// Runs the founders' takeover from etcd, before the world's time begins, and returns the plan that
// all have stored. Servers crash between any two writes, calls are late or lost, and etcd is
// started again where no mark keeps it out. Throws a Violation.
TakeoverPlan run_takeover(WorldState& state);

}  // namespace anchor::sim
