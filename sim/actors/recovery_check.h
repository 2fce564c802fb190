#pragma once

#include "sim/actors/driver.h"
#include "sim/actors/profile.h"

namespace anchor::sim {

// Checks liveness. Repairs a random quorum, while the other servers stay broken; the quorum must
// then serve clients with this load. Dismisses all other actors. What it does depends only on the
// world and on `load`, so that a trace needs one line for it.
//
// Returns false if no quorum has its data any more, so that nothing is promised.
bool check_recovery(Driver& driver, const Load& load);

}  // namespace anchor::sim
