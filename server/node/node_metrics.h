#pragma once

#include <cstddef>

#include "server/node/node.h"
#include "server/process/metrics.h"

namespace anchor::server {

// Adds the metrics of a member, whose clients have this many watches.
void collect_metrics(const Node& node, std::size_t watches, Metrics& metrics);
// Adds the metrics that depend on stored sizes, which only users who may monitor get.
void collect_compression_metrics(const Node& node, Metrics& metrics);
// Adds the metrics that a server also reports while it has no cluster.
void collect_metrics_without_node(Metrics& metrics);

}  // namespace anchor::server
