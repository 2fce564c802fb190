#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/base/shares.h"
#include "core/base/time.h"
#include "core/kv/commands/command.h"
#include "core/kv/commands/lease_query.h"
#include "core/kv/tables/leases.h"
#include "core/replica/deadlines.h"
#include "core/replica/reads/client_reads.h"
#include "core/replica/replica_state.h"
#include "core/replica/requests/client_requests.h"
#include "core/replica/requests/proposals.h"

// Clients' leases on the leader: when they expire, how they are renewed, and queries about them.
// They have nothing to do with the leader's own lease (core/raft/leader_lease.h).
namespace anchor {

// Tracks when leases expire, on the leader.
//
// The replicated state has no clock, so the leader measures each lease's TTL on its own clock and
// adds the maximum drift: a lease never expires early on its client's clock. A new leader restarts
// the full TTL of every lease, except those whose expiry its predecessor had already put in the
// log.
//
// There may be millions of leases. A step loads or removes only some of them, so that heartbeats
// are not delayed. Until a lease is loaded it cannot expire.
class LeaseExpiry {
 public:
  explicit LeaseExpiry(std::int64_t max_clock_drift_ppm, std::size_t batch = 1000)
      : drift_ppm_(max_clock_drift_ppm), batch_(batch) {}

  // Call when this server becomes the leader.
  void begin(const kv::Leases& leases, Instant now);
  // Call when this server is not, or is no longer, the leader.
  void end();
  // Loads the next leases, or removes some after the end of leadership. Call in every step.
  void advance(const kv::Leases& leases);
  // Returns the number of leases that are loaded.
  std::size_t size() const { return expiries_.size(); }
  // Returns whether leases remain to be loaded.
  bool loading() const { return leads_ && next_.has_value(); }
  // Call when the lease was granted or renewed.
  void renewed(kv::LeaseId id, Duration ttl, Instant now);
  // The lease does not expire until each hold() has its release().
  void hold(kv::LeaseId id) { ++holds_[id].count; }
  void release(kv::LeaseId id);
  // Call when the lease was deleted.
  void deleted(kv::LeaseId id);
  // Removes some leases that no longer exist. Call for each lease that is granted.
  void forget_deleted(const kv::Leases& leases);

  // Returns whether the lease's expiry is proposed. Such a lease cannot be renewed.
  bool expiring(kv::LeaseId id) const { return expiring_.contains(id); }
  bool any_expiring() const { return !expiring_.empty(); }
  // Returns a lower bound on the lease's remaining time, valid on any client's clock.
  // Requires: this server is the leader.
  Duration remaining(const kv::Lease& lease, Instant now) const;

  // Returns when the next lease may expire; nullopt if there is none or this server is not the
  // leader.
  std::optional<Instant> next_expiry() const;
  // Returns leases that have expired, to be deleted by one log entry of this term.
  kv::ExpireLeases take_expired(const kv::Leases& leases, Instant now, std::uint64_t term);
  // Call when the log did not accept the result of take_expired(). No lease is due before
  // `until`. Their remaining times do not change.
  void postpone(const kv::ExpireLeases& taken, Instant until);

 private:
  struct Hold {
    std::size_t count = 0;
    bool overdue = false;  // the lease was taken out of `expiries_`
  };

  // Returns when the lease expires if it was not renewed since this server became the leader.
  Instant earliest_expiry(const kv::Lease& lease) const;

  std::int64_t drift_ppm_;
  std::size_t batch_;
  bool leads_ = false;
  Instant began_{};
  Instant postponed_until_{};
  // Leases below `next_` are loaded; nullopt: all are. `last_` was the highest id at begin().
  std::optional<kv::LeaseId> next_;
  kv::LeaseId last_{};
  // When to check each lease. Times left over from an earlier leadership may be too early, so
  // earliest_expiry() applies as well.
  Deadlines<kv::LeaseId> expiries_;
  std::set<kv::LeaseId> expiring_;
  std::map<kv::LeaseId, Hold> holds_;
};

// Renews leases, answers queries about them, and deletes expired ones.
//
// A renewal or query adds nothing to the log. The leader answers it after it has confirmed that no
// later leader was elected before the request began. Such a leader restarts every TTL, so the time
// that a client is told holds from when it asked. A lease does not expire while its renewal waits.
class ClientLeases {
 public:
  explicit ClientLeases(const ReplicaOptions& options)
      : expiry_(options.raft.max_clock_drift_ppm, options.leases_per_step) {}

  // Call when this server becomes the leader, or when its state is trusted again. Restarts the full
  // TTL of every lease.
  void begin(const ReplicaState& replica) { expiry_.begin(replica.store.leases(), replica.now); }
  // Call when this server is not, or is no longer, the leader. Returns the waiting queries, none of
  // which has renewed a lease.
  std::vector<Settled> end();
  // Tracks the leases that a command has granted or deleted. Call when it is applied.
  void applied(const ReplicaState& replica, const kv::Command& command,
               const kv::CommandResult& result);

  // Accepts a query, which may renew its lease. Returns the outcome if it is refused; otherwise
  // take_answers() returns it later. Requires: this server leads.
  std::optional<Outcome> add_query(const ReplicaState& replica, const Proposer& proposer,
                                   const raft::Query& query, const Caller& caller);
  // Call when the client of a forwarded request has left. No effect on a renewal.
  void withdraw(const ForwardedFrom& origin) { wanted_forwards_.erase(origin); }
  // Starts to confirm this server's leadership, if queries wait for that.
  void confirm_leadership(ReplicaState& replica) { unconfirmed_.ask_leader(replica, false); }
  // Returns whether queries wait for confirm_leadership().
  bool ready_to_confirm() const { return unconfirmed_.ready_to_ask(); }
  // Returns the answers to queries that are confirmed, once the applied state has everything that
  // was committed when they arrived. Queries whose clients have left are refused, unless they
  // renew.
  std::vector<Settled> take_answers(const ReplicaState& replica, const ClientRequests& requests,
                                    const std::vector<raft::ConfirmedRead>& confirmed);

  // Proposes to delete leases that have expired. Call in every step.
  void expire(ReplicaState& replica);
  // Returns when to call expire() or confirm_leadership() even if no input arrives.
  std::optional<Instant> deadline(const ReplicaState& replica) const;

 private:
  struct Query {
    Proposer proposer;
    kv::LeaseQuery query;
    Caller caller;
    bool holds_lease;
    bool is_large;  // it asks for many keys
  };

  std::optional<Instant> expiry_due(const ReplicaState& replica) const;
  // Answers a confirmed query, or lets it wait for an expiry. Returns the work.
  std::uint64_t serve(const ReplicaState& replica, const ClientRequests& requests, RequestId id,
                      std::vector<Settled>& answers);
  bool is_wanted(const Query& asked, const ClientRequests& requests, Instant now) const;
  Outcome answer_to(const kv::LeaseQuery& query, const Caller& caller, const ReplicaState& replica,
                    std::uint64_t& work);

  LeaseExpiry expiry_;
  // Queries of this server's clients and of other servers. The keys come from `last_query_` and are
  // unrelated to the ids of client requests.
  std::map<RequestId, Query> queries_;
  std::uint64_t last_query_ = 0;
  // The forwarded queries that do not renew and are not withdrawn.
  std::set<ForwardedFrom> wanted_forwards_;
  Shares large_counts_;
  PendingReads unconfirmed_;
  // Queries about leases whose expiry is proposed but not applied.
  std::vector<RequestId> await_expiry_;
  // Queries for the keys of leases, for which their step had no work left.
  FairQueue<RequestId> await_work_;
};

}  // namespace anchor
