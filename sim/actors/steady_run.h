#pragma once

#include "sim/actors/driver.h"
#include "sim/world/choices.h"

namespace anchor::sim {

// Drives a cluster whose links and disks are slow but sound. Clients write small and large values,
// one thing changes, and the run lasts until the cluster must have settled (SteadyChecks).
void run_steadily(Driver& driver, Choices& choices);

}  // namespace anchor::sim
