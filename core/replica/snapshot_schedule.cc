#include "core/replica/snapshot_schedule.h"

#include <algorithm>
#include <utility>

namespace anchor {
namespace {

// Returns whether the log has a change of the settings that is not applied yet.
bool changes_settings_soon(const ReplicaState& replica) {
  const raft::Log& log = replica.raft.log();
  for (raft::Index index = replica.applied_index.next(); index <= log.last().index; ++index) {
    const auto* entry = std::get_if<raft::Command>(&log.at(index).payload);
    if (entry == nullptr) continue;
    const auto command = kv::decode_command(entry->payload);
    if (command && std::holds_alternative<kv::ChangeSettings>(command->body)) return true;
  }
  return false;
}

}  // namespace

void SnapshotSchedule::saved(Instant now) {
  saving_ = false;
  save_time_ = now - save_begun_;
}

void SnapshotSchedule::installed(const kv::Store& store) {
  newest_bytes_ = store.snapshot_bytes();
  bytes_since_snapshot_ = 0;
}

// Before the first entry is applied there is no state to save, and no configuration to save with
// it.
std::optional<SnapshotSave> SnapshotSchedule::take_due(ReplicaState& replica) {
  if (saving_ || !replica.serves() || replica.applied_index == raft::Index()) return std::nullopt;
  const bool requested = std::exchange(requested_, false);
  const bool wanted = replica.raft.take_snapshot_wanted() || requested || frees_space(replica);
  if (save_time_ && replica.now - period_.begun > *save_time_) {
    period_ = {.begun = replica.now, .previous_bytes = period_.bytes};
  }
  const std::uint64_t due_bytes = replica.options.snapshot_bytes + deferred_bytes(replica);
  if (!wanted && bytes_since_snapshot_ < due_bytes) return std::nullopt;
  saving_ = true;
  return state_to_save(replica);
}

SnapshotSave SnapshotSchedule::state_to_save(const ReplicaState& replica) {
  bytes_since_snapshot_ = 0;
  newest_bytes_ = replica.store.snapshot_bytes();
  save_begun_ = replica.now;
  period_ = {.begun = replica.now};
  const raft::Log& log = replica.raft.log();
  return {.position = {replica.applied_index, *log.term_at(replica.applied_index)},
          .configuration = log.configuration_at(replica.applied_index),
          .store = replica.store};
}

std::uint64_t SnapshotSchedule::deferred_bytes(const ReplicaState& replica) const {
  if (!save_time_) return 0;
  const auto excess = [](std::uint64_t a, std::uint64_t b) { return a - std::min(a, b); };
  // Leaves room for a save that takes three times as long as the last.
  const std::uint64_t growth = 3 * std::max(period_.bytes, period_.previous_bytes);
  return std::min(excess(newest_bytes_, replica.options.snapshot_bytes),
                  excess(replica.options.raft.deferred_bytes, growth));
}

// Returns whether a new snapshot would free space on a disk that is nearly full: the log could be
// cut, or the newest snapshot is much larger than the state is now.
bool SnapshotSchedule::frees_space(const ReplicaState& replica) const {
  const raft::State& state = replica.raft.state();
  if (!state.short_of_disk) return false;
  if (bytes_since_snapshot_ > state.options.trailing_bytes) return true;
  return !state.snapshots.empty() && replica.applied_index > state.snapshot_index() &&
         replica.store.snapshot_bytes() < newest_bytes_ / 8 * 7;
}

void HistoryCompaction::advance(ReplicaState& replica) {
  const auto set_limit = [&](std::uint64_t bytes) {
    return replica.propose(kv::ChangeSettings{{{"history_bytes", bytes}}});
  };
  if (!replica.raft.is_leader()) limit_to_restore_.reset();
  if (limit_to_restore_ && set_limit(*limit_to_restore_)) limit_to_restore_.reset();
  if (limit_to_restore_ || !replica.raft.quorum_short_of_disk() || !replica.serves()) return;
  const kv::Store& store = replica.store;
  const std::uint64_t history_bytes = store.snapshot_bytes() - store.size_bytes();
  // Dropping less would not be worth a snapshot (SnapshotSchedule::frees_space).
  if (history_bytes < std::max(replica.options.dropped_history_bytes, store.size_bytes() / 4)) {
    return;
  }
  // Wait for pending changes of the settings. They may already drop the history, or they may set an
  // operator's new limit, which restoring the old limit would undo.
  if (changes_settings_soon(replica) || !set_limit(0)) return;
  if (!set_limit(store.settings().history_bytes)) {
    limit_to_restore_ = store.settings().history_bytes;
  }
}

}  // namespace anchor
