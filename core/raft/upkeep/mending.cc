#include "core/raft/upkeep/mending.h"

#include <algorithm>
#include "core/base/assert.h"

namespace anchor::raft {

void Mending::begin(const DiskDamage& damage, Index applied, const Log& log,
                    KeptSnapshots& snapshots) {
  snapshots.request_compaction();
  switch (damage.part) {
    case DiskDamage::Part::kRecord:
      // No snapshot can replace an entry that is not applied, but the memory still has it.
      rewrite_due_ |= damage.index > applied;
      if (damage.index <= applied) give_up_entry(damage.index, snapshots);
      break;
    case DiskDamage::Part::kSnapshot:
      snapshots.mark_damaged(damage.index);
      break;
    case DiskDamage::Part::kSmallFiles:
      renewal_due_ = true;
      break;
    case DiskDamage::Part::kDatabase:
      rewrite_due_ = true;
      break;
  }
  if (rewrite_due_ && !can_rewrite(log, snapshots)) snapshots.request_new();
}

void Mending::give_up_entry(Index index, KeptSnapshots& snapshots) {
  unreadable_ = std::max(unreadable_, index);
  snapshots.request_compaction();
}

void Mending::rewrite(Log& log, const KeptSnapshots& snapshots, PersistBatch& batch) {
  ANCHOR_ASSERT(can_rewrite(log, snapshots));
  rewrite_due_ = false;
  log.write_again();
  batch.rewrites_log = true;
}

}  // namespace anchor::raft
