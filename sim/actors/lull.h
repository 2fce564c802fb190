#pragma once

#include "sim/actors/driver.h"
#include "sim/actors/operator.h"
#include "sim/actors/profile.h"
#include "sim/actors/users.h"

namespace anchor::sim {

// Ends a run with a quiet time, in which the checks of undisturbed servers apply to whatever the
// faults have left behind. All servers are healed, and a former leader leads again, since it may
// have kept something from its last term. No client is active until the leases have expired. Then
// clients may return briefly, and a server restarts.
//
// Unlike the check of the recovery, a lull demands nothing by itself, and takes few events.
void run_lull(Driver& driver, const Load& load, Users& users, Operator& the_operator,
              Choices& choices);

}  // namespace anchor::sim
