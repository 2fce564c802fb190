#pragma once

#include <string>

#include "io/incidents/attribution.h"

namespace anchor::incidents::rules {

// Returns the command of anchor-sim for the measured conditions, with which an operator can try
// another timeout. Empty unless the fault has caused an election and can be simulated.
std::string what_if_command(const ClusterPast& past, const Episode& episode);

}  // namespace anchor::incidents::rules
