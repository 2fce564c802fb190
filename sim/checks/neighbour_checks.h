#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "sim/world/witness.h"

namespace anchor::sim {

// Checks that the work for one client costs no other client its lease or its watch.
class NeighbourChecks final : public Witness {
 public:
  void stepping(const Node& node, const std::vector<Input>& inputs) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void answered(const Node& /*node*/, RequestId id, const Outcome* /*outcome*/) override {
    renewals_.erase(id);
  }

 private:
  // A permitted keep-alive that a leader has received from its own client.
  struct Renewal {
    std::size_t node;
    raft::Term term;
    kv::LeaseId lease;
  };

  void check_expiries(const Node& node) const;
  void check_history(const Node& node, const std::vector<Input>& inputs) const;

  std::map<RequestId, Renewal> renewals_;
  // Before the current step.
  raft::Index last_index_;
  kv::Revision revision_;
};

}  // namespace anchor::sim
