#include "sim/world/action.h"

#include "core/base/large_variant_members.h"

template class anchor::OutOfLine<anchor::sim::Action::Variant>;

namespace anchor::sim {

Setup with_limits(Setup setup, const OwnLimits& own) {
  const auto take = [](auto& usual, const auto& given) { usual = given.value_or(usual); };
  take(setup.raft.heartbeat_interval, own.heartbeat_interval);
  take(setup.digest_interval, own.digest_interval);
  take(setup.raft.append_bytes, own.append_bytes);
  take(setup.raft.window_messages, own.window_messages);
  take(setup.snapshot_bytes, own.snapshot_bytes);
  take(setup.apply_bytes, own.apply_bytes);
  take(setup.work_per_step, own.work_per_step);
  return setup;
}

}  // namespace anchor::sim
