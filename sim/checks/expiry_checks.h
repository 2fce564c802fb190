#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sim/checks/all_checks.h"
#include "sim/checks/disturbances.h"

namespace anchor::sim {

// Checks that an undisturbed leader ends leases and sessions soon after their TTL, and that
// undisturbed servers take requests that have ended out of the queues of locks. Otherwise a dead
// client would keep its keys and locks. LeaseChecks and SessionChecks have the opposite promise.
class ExpiryChecks final : public Witness {
 public:
  // A server repeats a deletion that has had no answer for four seconds.
  static constexpr Duration kTimeToLeave = 6s;

  // All must outlive this object. `checks` and `disturbances` must be told of each step first.
  ExpiryChecks(const World& world, const AllChecks& checks, const Disturbances& disturbances)
      : world_(world), checks_(checks), checker_(checks.checker()), disturbances_(disturbances) {}

  void requested(const Node& node, const ClientRequest& request) override;
  void answered(const Node& node, RequestId id, const Outcome* /*outcome*/) override {
    if (lock_requests_[node.number].erase(id) != 0) lock_answered_ = world_.now();
  }
  void stepping(const Node& node, const std::vector<Input>& inputs) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;

 private:
  // The last time at which a leader may have restarted a TTL.
  struct Renewal {
    Instant arrived;
    // Until the leader has had quiet time for the request, that time is not known.
    bool is_served = false;
  };

  void take(const Input& input);
  void take(const kv::Command& command);
  void follow_commits();
  void check_all(const Node& leader, Instant quiet);
  void check_locks(const Node& leader);
  bool is_overdue(Renewal& renewal, Duration ttl, const Node& leader, Instant quiet) const;

  const World& world_;
  const AllChecks& checks_;
  const ClusterChecker& checker_;
  const Disturbances& disturbances_;
  std::map<kv::LeaseId, Renewal> leases_;
  std::map<kv::SessionId, Renewal> sessions_;
  // By node. A server renews the leases of its waiters by itself.
  std::array<std::set<RequestId>, kMostServers> lock_requests_;
  std::optional<Instant> lock_answered_;  // the last one, until the queues have been checked
  raft::Index followed_;
  Instant restarted_{};               // all TTLs, by a leader
  Instant held_up_ = Instant::min();  // when a leader has last taken a path for blocked
  Instant checked_{};
  Duration patience_{};  // during a check
};

}  // namespace anchor::sim
