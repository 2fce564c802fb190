#pragma once

#include <cstdint>
#include <optional>

#include "core/replica/replica.h"
#include "io/diagnosis/health/status.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Reads the machine's wall clock for the replica, tells the cluster's time (WallClocks), and
// reports a clock that jumps or differs.
class NodeClock {
 public:
  // In seconds since 1970.
  struct Time {
    std::uint64_t now_s = 0;
    // The time that a quorum's clocks have reached; zero if too few are known. Only this one may
    // end what belongs to other servers' clients.
    std::uint64_t reached_s = 0;
  };

  NodeClock(const Replica& replica, Log& log) : replica_(replica), log_(log) {}

  // Returns the input for a step at `now`; nullopt if the replica knows the clock already.
  std::optional<WallClock> input_for(Instant now);
  // Logs when warning() begins and ends. Call regularly.
  void tick();

  Time cluster_time() const;
  std::optional<monitor::Warning> warning() const;

 private:
  const WallClocks& clocks() const { return replica_.wall_clocks(); }

  const Replica& replica_;
  Log& log_;
  LogLimit jumps_{5, 60s};
  bool differs_ = false;
};

}  // namespace anchor::server
