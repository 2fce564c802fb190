#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "core/kv/commands/command.h"
#include "core/kv/tables/sessions.h"
#include "core/replica/deadlines.h"
#include "core/replica/replica_state.h"

namespace anchor {

// Tracks when open sessions expire, on the leader: after their time-out without a write. A retried
// write also restarts the time-out. Unlike a new write, it cannot cancel an expiry that is already
// proposed, because it does not change the session's last sequence number. The replicated state has
// no clock, so the leader uses its own clock. A new leader restarts the full time-out of every
// session, except those whose expiry its predecessor had already put in the log.
class SessionExpiry {
 public:
  // Time-outs are extended by the maximum clock drift, so that none is too short by a client's
  // clock.
  explicit SessionExpiry(std::int64_t max_clock_drift_ppm) : drift_ppm_(max_clock_drift_ppm) {}

  // Call when this server becomes the leader.
  void begin(const kv::Sessions& sessions, Instant now);
  // Call when this server is not, or is no longer, the leader.
  void end();
  // Call when a command is applied. Restarts the time-out of the session that it has opened or
  // used.
  void applied(const ReplicaState& replica, const kv::Command& command,
               const kv::CommandResult& result);
  // Restarts the session's time-out.
  void used(kv::SessionId id, Duration ttl, Instant now);
  // Restarts the time-out of the command's session, if it has one.
  void used_by(const kv::Command& command, const kv::Sessions& sessions, Instant now);

  // Returns when the next session may expire; nullopt if none is open or this server is not the
  // leader.
  std::optional<Instant> next_expiry() const;
  // Call when the log did not accept the result of take_expired(). These sessions are due again at
  // `until`.
  void postpone(const kv::ExpireSessions& taken, Instant until);
  // Returns sessions that have expired, a limited number at a time. Each is returned again only
  // after another time-out; by then it should be closed.
  kv::ExpireSessions take_expired(const kv::Sessions& sessions, Instant now,
                                  const PauseGrace& pauses = {});

  // Proposes to close the sessions that have expired.
  void expire(ReplicaState& replica);
  // Returns when to call expire() even if no input arrives.
  std::optional<Instant> deadline(const ReplicaState& replica) const {
    const auto due = next_expiry();
    return due && replica.accepts_writes() && !replica.pauses.defers(*due) ? due : std::nullopt;
  }

 private:
  using SessionId = kv::SessionId;

  std::int64_t drift_ppm_;
  bool leads_ = false;
  Deadlines<SessionId> expiries_;
};

}  // namespace anchor
