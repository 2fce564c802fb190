#pragma once

#include <algorithm>
#include <cstdint>

#include "io/record/sample.h"
#include "server/node/node.h"

namespace anchor::server {

inline std::uint64_t figure_us(Duration duration) {
  return static_cast<std::uint64_t>(std::max(duration, Duration()).count());
}

// Sets the flags of the conditions that hold now, and clears none.
void note_conditions(const Node& node, Instant now, record::Sample& sample);
// Fills in the maxima, the links and the busiest client of the time from `began` until now.
void add_node_figures(Node& node, Instant began, Instant now, record::Sample& sample);

}  // namespace anchor::server
