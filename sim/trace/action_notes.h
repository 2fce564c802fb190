#pragma once

#include <string>

#include "sim/world/world.h"

namespace anchor::sim {

// Returns why the action, if it is performed now, does nothing or something else than its words
// suggest; usually an empty text. Requires: its roles are resolved, and it has no obstacle.
std::string note_on(const World& world, const Action& action);

// Returns advice if the command is invalid at this feature level and valid at a higher one;
// otherwise an empty text.
std::string note_on_level(const kv::CommandBody& body, std::uint64_t level);
// Tells the writer of a trace how to get the newest feature level.
std::string level_advice();

}  // namespace anchor::sim
