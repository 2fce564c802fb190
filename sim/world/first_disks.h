#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/discovery/takeover.h"
#include "core/kv/store/store.h"
#include "sim/world/disk.h"
#include "sim/world/setup.h"

namespace anchor::sim {

// The backup from which a cluster is restored, as `anchorctl snapshot restore` does it.
struct Backup {
  static constexpr raft::LogPosition kPosition{raft::Index(2), raft::Term(1)};
  // The revisions and IDs that the restored cluster skips.
  static constexpr std::uint64_t kGap = 1000;

  // Returns the commands that the old cluster had applied.
  static std::vector<kv::Command> commands(const Setup& setup);
  // Returns the state of the restored cluster.
  static kv::Store restored(const Setup& setup);
};

raft::SharedConfiguration founders_of(const Setup& setup);
// Returns a founder's disk after the bootstrap, or after the restore.
Disk founder_disk(const Setup& setup, std::size_t number);
// Only the source has the data.
Disk disk_after_takeover(const Setup& setup, const TakeoverPlan& plan, std::size_t number);
Disk joiner_disk(const raft::Peer& peer, const raft::Configuration& members);

}  // namespace anchor::sim
