#pragma once

#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/replica/replica.h"
#include "sim/checks/cluster_checker.h"
#include "sim/world/simulated_node.h"

// Checks of guarantees that hold while clock drift stays within the configured bound.
namespace anchor::sim {

// Checks a node after a step. If lease reads are promised:
// - A node votes for no other candidate while it has promised a leader not to, by that leader's
//   clock, unless a leader asked for the vote.
// - When a leader is elected, no other node holds a lease by its own clock. Otherwise that node
//   would answer reads that miss the new leader's writes.
// - A leader that holds a lease knows all committed entries.
// In every setup, a node's data is no older than the node reports. While a quorum's wall clocks
// are correct, no node takes a wrong one for theirs.
void check_clocks(const std::vector<Node>& nodes, const Node& stepped, const Output& output,
                  const ClusterChecker& cluster, const Setup& setup, Instant now);

// Checks that data at `applied`, reported to be `age` old, includes everything that was committed
// before that age. A clock that is slow, by `drift_ppm` at most, measures too short an age.
void check_age(const ClusterChecker& cluster, raft::Index applied, Duration age,
               std::uint32_t drift_ppm, Instant now, const std::string& what);

}  // namespace anchor::sim
