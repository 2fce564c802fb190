#pragma once

#include "sim/actors/driver.h"
#include "sim/world/choices.h"

namespace anchor::sim {

// Until `end`, moves the leadership and cuts the leader off, while clients write one key and read
// it by the leader's lease. Unlike those of a Workload, these clients never wait for an answer, so
// some ask the old and the new leader just after an election.
void read_from_deposed_leaders(Driver& driver, Choices& choices, Instant end);

}  // namespace anchor::sim
