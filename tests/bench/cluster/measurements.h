#pragma once

#include <cstddef>
#include <string>

namespace anchor::bench {

// Each function runs a cluster of its own, and prints a table and a summary in one line. It returns
// false if the cluster made a mistake, but never because it was slow. No other program may use
// `directory`. `snapshot_bytes` is a size for parse_size().

struct FailoverOptions {
  std::string directory;
  std::size_t kills = 50;
  std::size_t clients = 8;
};
// Measures how long no write is acknowledged after kill -9 of the leader.
bool measure_failover(const FailoverOptions& options);

}  // namespace anchor::bench
