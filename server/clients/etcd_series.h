#pragma once

// The series that etcd's standard alerts and dashboard query, under etcd's names.

#include "io/grpc/grpc_counts.h"
#include "server/node/node.h"
#include "server/process/metrics.h"
#include "server/routes/request_times.h"

namespace anchor::server {

// `node` is null while the server is not in a cluster. Both change the prefix of `metrics`.
void collect_etcd_series(const Node* node, Metrics& metrics);
void collect_grpc_series(const io::GrpcCounts& counts, const RequestTimes& times, Metrics& metrics);

}  // namespace anchor::server
