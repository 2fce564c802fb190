#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "sim/checks/lease_checks.h"
#include "sim/world/witness.h"
#include "sim/world/world.h"

namespace anchor::sim {

// Checks that a client that renews its lease in time keeps it: while the leader is busy, after the
// leader was paused, and when it changes.
class RenewalChecks final : public Witness {
 public:
  // Both must outlive this object.
  RenewalChecks(const World& world, const LeaseChecks& leases) : world_(world), leases_(leases) {}

  void stepping(const Node& node, const std::vector<Input>& inputs) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void answered(const Node& /*node*/, RequestId id, const Outcome* /*outcome*/) override {
    renewals_.erase(id);
  }

 private:
  // A keep-alive that a server has received from its own client.
  struct Renewal {
    std::size_t node;
    kv::LeaseId lease;
    // The server's term, if it was the leader and the keep-alive is permitted.
    std::optional<raft::Term> held_in{};
    std::optional<raft::Term> forwarded_in{};
  };
  // The time after a leader's last pause in which no lease may expire that had time left before it.
  struct Grace {
    // The last step, and that before the pause, in the world's time.
    Instant stepped{};
    Instant paused{};
    Duration left{};
  };
  // The node before its current step.
  struct Before {
    raft::Index last_index;
    raft::Term term;
    Instant clock;
    bool leads = false;
    bool follows = false;
    bool has_applied_all = false;
  };

  void note_forward(const Node& node, const raft::Message& message);
  void check_answer(const Node& node, const Reply& reply);
  void check_expiries(const Node& node) const;
  void check_expiry(const Node& node, kv::LeaseId lease) const;
  const Grace& follow_pauses(const Node& node);

  const World& world_;
  const LeaseChecks& leases_;
  std::map<RequestId, Renewal> renewals_;
  Before before_{};
  std::map<std::size_t, Grace> graces_;  // by node
};

}  // namespace anchor::sim
