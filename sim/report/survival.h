#pragma once

#include <string>

#include "sim/actors/simulation.h"

namespace anchor::sim {

// Returns a few lines on the faults of a run that has held, and on what its clients got.
std::string survival_text(const Totals& run);

}  // namespace anchor::sim
