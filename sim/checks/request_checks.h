#pragma once

#include <array>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "sim/checks/cluster_checker.h"
#include "sim/world/witness.h"

namespace anchor::sim {

// Checks how long a server lets a request wait, and its reasons to refuse one. All times are by the
// server's own clock, so these checks hold with every fault.
class RequestChecks final : public Witness {
 public:
  // `checker` must outlive this object, and must be told of each step first.
  explicit RequestChecks(const ClusterChecker& checker) : checker_(checker) {}

  void stopped(const Node& node) override {
    if (!node.is_copy) servers_[node.number] = {};
  }
  void stepping(const Node& node, const std::vector<Input>& inputs) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;

 private:
  struct Open {
    ClientRequest request;
    Instant arrived;
    Instant due;
    bool abandoned = false;
    // For a lock: what its server had applied before the wait was over.
    raft::Index applied_in_time{};
  };
  struct Waiting {
    std::map<RequestId, Open> open{};
    std::set<std::pair<Instant, RequestId>> dues{};
    // The requests that have never seen a leader, and so are due earlier.
    std::vector<RequestId> leaderless{};
    std::set<RequestId> locks{};
  };

  void take(const Node& node, const ClientRequest& request, bool had_leader);
  static void set_due(Waiting& waiting, Open& open, Instant due);
  void check_answer(const Node& node, const Open& open, const Outcome& outcome) const;
  static void check_refusal(const Node& node, const Open& open, Refusal reason);
  void check_busy_lock(const Node& node, const Open& open) const;
  void check_change(const raft::AdminRequest& request, const raft::AdminAnswer& answer) const;
  static void check_nothing_grows(const Node& node, const Output& output);

  const ClusterChecker& checker_;
  std::array<Waiting, kMostServers> servers_;
  // The node that steps, before its step.
  struct {
    bool had_leader = false;
    bool had_current_data = false;
    bool was_short = false;
    Duration timeout{};
  } before_;
};

}  // namespace anchor::sim
