#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "sim/world/setup.h"
#include "sim/world/witness.h"

namespace anchor::sim {

// Checks the bounds on the work and the allocation of a step, and on what a leader admits. They
// look at what a step has produced, and not at the replica's own accounts.
class WorkChecks final : public Witness {
 public:
  // `setup` must outlive this object.
  explicit WorkChecks(const Setup& setup) : setup_(setup) {}

  void stepping(const Node& node, const std::vector<Input>& inputs) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;

 private:
  void check_views(const Node& node, const Output& output);
  void check_commands(const Node& node, kv::Store store) const;
  void check_backlog(const Node& node) const;

  const Setup& setup_;
  // Before the current step. The store is copied only in runs with a small limit for admission.
  std::optional<kv::Store> store_;
  raft::Index applied_;
  raft::Index last_;
  // The changes of the past views that earlier answers have used.
  std::vector<std::weak_ptr<const std::vector<kv::Change>>> views_;
};

}  // namespace anchor::sim
