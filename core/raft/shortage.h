#pragma once

#include "core/raft/state.h"

namespace anchor::raft {

// Sets Leader::short_of_disk and Leader::short_of_memory from what the members report, and tells
// the operator of changes.
void notice_shortages(State& state, Leader& leader);

}  // namespace anchor::raft
