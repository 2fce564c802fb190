#pragma once

#include <string>

#include "sim/trace/trace.h"
#include "sim/world/world.h"

namespace anchor::sim {

// Returns why the action, if it is performed now, does nothing or something else than its words
// suggest; usually an empty text. Requires: its roles are resolved, and it has no obstacle.
std::string note_on(const World& world, const Action& action);

// Commands on users, such as `access on`, need their caller even while access control is off.
bool caller_matters_only_for_rights(const RequestBody& request);
// Returns whether the answer to the line's request needs a note, unless a later line expects it.
bool is_notable_failure(const TraceLine& line, const Outcome* outcome);

}  // namespace anchor::sim
