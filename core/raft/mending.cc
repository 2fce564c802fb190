#include "core/raft/mending.h"

#include <algorithm>
#include <utility>

#include "core/raft/snapshot.h"

namespace anchor::raft {
namespace {

// Returns whether the newest snapshot and the entries in memory are the whole log.
bool needs_no_stored_entry(const State& state) {
  return !state.snapshots.empty() && state.snapshot_index() >= state.log.released_index();
}

}  // namespace

void begin_mending(State& state, const DiskDamage& damage, Index applied) {
  // This disk may hold the only copy of acknowledged writes.
  if (state.contradicted) return;
  state.compaction_due = true;
  switch (damage.part) {
    case DiskDamage::Part::kRecord:
      // No snapshot can replace an entry that is not applied, but the memory still has it.
      state.rewrite_due |= damage.index > applied;
      if (damage.index <= applied) state.unreadable = std::max(state.unreadable, damage.index);
      break;
    case DiskDamage::Part::kSnapshot:
      state.damaged_snapshots.insert(damage.index);
      state.snapshot_wanted |= damage.index == state.snapshot_index();
      break;
    case DiskDamage::Part::kSmallFiles:
      state.renewal_due = true;
      break;
    case DiskDamage::Part::kDatabase:
      state.rewrite_due = true;
      break;
  }
  state.snapshot_wanted |= state.rewrite_due && !needs_no_stored_entry(state);
}

bool add_mending(State& state, Role& role, PersistBatch& batch) {
  batch.renews_small_files = std::exchange(state.renewal_due, false);
  if (!state.rewrite_due || state.contradicted || !needs_no_stored_entry(state))
    return batch.renews_small_files;
  state.rewrite_due = false;
  cut_log(state, role, state.log.released_index());
  state.log.write_again();
  state.stored_commit_index = state.commit_index;
  batch.rewrites_log = true;
  batch.commit_index = state.commit_index;
  batch.member_records = state.member_records.all();
  return true;
}

}  // namespace anchor::raft
