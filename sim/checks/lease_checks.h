#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/kv/commands/command.h"
#include "core/kv/commands/lease_query.h"
#include "core/kv/store/store.h"
#include "sim/model/model.h"

namespace anchor::sim {

// Checks that no lease ends before its TTL is over by the slowest clock that is allowed. The time
// counts from the grant, or from the client's last successful request to keep the lease alive,
// however often the leader changed and however fast the leaders' clocks ran. Also checks that a
// lease stays gone once a client was told so, until its id is granted again. The
// remaining time that a client is told must be neither too long nor too short.
class LeaseChecks {
 public:
  // Nullopt if clock drift has no bound: then the times are not checked.
  explicit LeaseChecks(std::optional<std::uint32_t> max_drift_ppm) : max_drift_(max_drift_ppm) {}
  void stop_timing() { max_drift_.reset(); }

  // Call when the command was committed with this result, and the model has applied it at `index`.
  void committed(const kv::Command& command, const kv::CommandResult& result, const Model& model,
                 raft::Index index, Instant now);
  void granted(kv::LeaseId id, Duration ttl, Instant now);
  // Call when the first entry of a term is committed. The new leader restarts all lease timers.
  void leader_changed(Instant now) { leader_since_ = now; }
  // Call when a client sends the query.
  void asked(const kv::LeaseQuery& query);
  // Checks a leader's answer to a query that was sent at `asked`. `exists`: a lease with the id
  // exists now.
  void told(const kv::LeaseQuery& query, const kv::LeaseAnswer& answer, bool exists, Instant asked,
            Instant now);
  // Call when a client is given a lock with this lease. Nine tenths of its TTL must remain.
  void holds_lock(kv::LeaseId id, Instant now);
  // Returns whether the lease had certainly not run out at this past time.
  bool had_time_left(kv::LeaseId id, Instant at) const;

 private:
  // An answer with the remaining time.
  struct Told {
    Duration remaining{};
    Instant asked{};
    Instant answered{};
  };
  struct Open {
    Duration ttl{};
    Instant kept{};
    // When the last keep-alive was answered.
    Instant renewed{};
    std::optional<Told> told{};
    bool of_key = false;
  };

  bool over(const Open& lease, Instant now) const;
  void check_remaining(kv::LeaseId id, const Open& lease, const Told& told) const;

  std::optional<std::uint32_t> max_drift_;
  // Leases by ID. A lease that was deleted with its key may still be listed.
  std::map<kv::LeaseId, Open> open_;
  // When each ID was last granted.
  std::map<kv::LeaseId, Instant> granted_;
  // Leases that a client was told are gone, and when it was told.
  std::map<kv::LeaseId, Instant> gone_;
  // The number of keep-alives that may have had an effect, but no such answer.
  std::map<kv::LeaseId, std::uint64_t> renewing_;
  Instant leader_since_{};
};

// Returns whether the store has a session or a lease with a TTL of at most `ttl`.
bool any_as_short(const kv::Store& store, Duration ttl);

}  // namespace anchor::sim
