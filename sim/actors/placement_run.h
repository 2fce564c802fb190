#pragma once

#include "sim/actors/driver.h"
#include "sim/world/choices.h"

namespace anchor::sim {

// Gives the leader of a fast and steady cluster one reason to hand over, or to stay: blocked paths,
// a stalled disk, a starved process, or an operator's choice. The rules for these take many
// seconds, which only a light load makes affordable (BlockageChecks, PlacementChecks).
void run_placement(Driver& driver, Choices& choices);

}  // namespace anchor::sim
