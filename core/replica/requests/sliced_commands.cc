#include "core/replica/requests/sliced_commands.h"

namespace anchor {

std::optional<kv::CommandResult> SlicedCommands::apply(ReplicaState& replica,
                                                       const kv::Command& command) {
  if (!job_) {
    last_work_ = replica.store.work_of(command.body);
    if (last_work_ <= replica.options.work_per_step) {
      work_.spend(last_work_);
      return replica.store.apply(command);
    }
    job_ = std::make_unique<kv::ApplyJob>(replica.store, command);
    replica.applies_slices = true;
  }
  std::optional<kv::CommandResult> result = job_->advance(work_);
  if (!result) return std::nullopt;
  replica.replace_store(job_->take_store());
  job_.reset();
  replica.applies_slices = false;
  // Copying the store is work too: one job ends in each step.
  work_.spend(work_.left());
  return result;
}

void SlicedCommands::cancel(ReplicaState& replica) {
  if (job_) replica.unused_stores.add(job_->take_store());
  job_.reset();
  replica.applies_slices = false;
}

}  // namespace anchor
