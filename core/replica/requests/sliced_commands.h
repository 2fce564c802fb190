#pragma once

#include <memory>
#include <optional>

#include "core/kv/store/store_jobs.h"
#include "core/replica/replica_state.h"

namespace anchor {

// Applies commands with a limited amount of work in each step. A command that needs more runs on a
// copy of the store, which replaces the store when the command is complete. Until then the replica
// is in the state before the command, for reads, watches, digests and snapshots alike.
class SlicedCommands {
 public:
  // Call at the beginning of each step.
  void begin_step(const ReplicaState& replica) { work_ = kv::Work(replica.options.work_per_step); }
  // Returns whether this step may apply another entry.
  bool has_work_left() const { return !work_.exhausted(); }

  // Applies the command of the entry after `applied_index`, or its next slice. Returns nullopt if
  // the command is not complete: call again with the same command in the next step. Requires:
  // has_work_left().
  std::optional<kv::CommandResult> apply(ReplicaState& replica, const kv::Command& command);
  // Returns the whole work of the last command that was begun.
  std::uint64_t last_work() const { return last_work_; }
  // Drops the unfinished command, if there is one. Call when a snapshot replaces the store.
  void cancel(ReplicaState& replica);

 private:
  kv::Work work_{0};
  std::uint64_t last_work_ = 0;
  std::unique_ptr<kv::ApplyJob> job_;
};

}  // namespace anchor
