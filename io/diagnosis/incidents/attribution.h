#pragma once

#include <vector>

#include "io/diagnosis/incidents/client_effects.h"

namespace anchor::incidents::rules {

// A fault, or a storm of similar ones, with the effects that it explains best.
struct Episode {
  Fault fault{};  // the worst one
  Span span{};
  std::size_t fault_count = 1;
  std::vector<Effect> effects{};
  bool shares_effects = false;  // clients noticed something meanwhile that another episode has
};

// Returns the episodes that are worth a report, the oldest first.
std::vector<Episode> episodes_of(const ClusterPast& past, const FoundFaults& found);

}  // namespace anchor::incidents::rules
