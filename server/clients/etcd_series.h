#pragma once

// The series that etcd's standard alerts and dashboard query, under etcd's names.

#include <cstdint>
#include <optional>

#include "io/grpc/grpc_counts.h"
#include "server/node/node.h"
#include "server/process/metrics.h"
#include "server/routes/request_times.h"

namespace anchor::server {

// Counts the keys that were written since the start, from the store's history.
class PutCounter {
 public:
  // Call after each turn. Changes that the history has dropped by then are not counted.
  void follow(const kv::History& history);
  std::uint64_t count() const { return count_; }

 private:
  std::optional<kv::Revision> seen_;
  std::uint64_t count_ = 0;
};

// `node` is null while the server is not in a cluster. Both change the prefix of `metrics`.
void collect_etcd_series(const Node* node, const PutCounter& puts, Metrics& metrics);
void collect_grpc_series(const io::GrpcCounts& counts, const RequestTimes& times, Metrics& metrics);

}  // namespace anchor::server
