#pragma once

#include <span>

#include "core/replica/replica.h"
#include "sim/checks/excuses.h"
#include "sim/world/simulated_node.h"

namespace anchor::sim {

// Checks that a node that refuses a vote or a pre-vote has one of the valid reasons (dissertation
// 3.4, 3.6.1, 4.2.3 and 9.6). Any other refusal could leave a cluster without a leader.
void check_refusals(const Node& voter, std::span<const Input> inputs, const Output& output,
                    Excuses& excuses);

}  // namespace anchor::sim
