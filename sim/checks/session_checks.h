#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/kv/commands/command.h"

namespace anchor::sim {

// Returns whether a session's write with this result has used up its sequence number. Retries of
// the write then get the same result.
bool uses_sequence(const kv::CommandResult& result);

// Checks that no session ends before its timeout is over by the slowest clock that is allowed. The
// time counts from the session's last write, however often the leader changed and however fast the
// leaders' clocks ran.
class SessionChecks {
 public:
  // Nullopt if clock drift has no bound: then the times are not checked.
  explicit SessionChecks(std::optional<std::uint32_t> max_drift_ppm) : max_drift_(max_drift_ppm) {}
  void stop_timing() { max_drift_.reset(); }

  // Call when the command was committed with this result.
  void committed(const kv::Command& command, const kv::CommandResult& result, Instant now);

 private:
  struct Open {
    Duration ttl{};
    std::uint64_t last_sequence = 0;
    Instant used{};
  };

  bool over(const Open& session, Instant now) const;

  std::optional<std::uint32_t> max_drift_;
  std::map<kv::SessionId, Open> open_;
};

}  // namespace anchor::sim
