#pragma once

#include <optional>
#include <string>

#include "sim/report/journal.h"

namespace anchor::sim {

// The time from a crash, pause or cut until the cluster has applied and answered a write that began
// after it.
struct Failover {
  std::string fault;
  Moment began;
  Moment ended;
  bool complete;  // otherwise the run has ended first
};

// Returns the longest failover during which clients kept writing. Any other would measure the
// clients' pauses. A fault after which the same leader goes on has no failover.
std::optional<Failover> longest_failover(const Journal& journal);

}  // namespace anchor::sim
