#pragma once

#include <cstdint>

#include "core/raft/snapshot.h"
#include "io/system/memory_budget.h"

namespace anchor::server {

// Keeps the saving of a snapshot from filling the memory. The copy of the state that is saved holds
// on to every value that is overwritten meanwhile.
class SaveMemory {
 public:
  enum class Remedy : std::uint8_t {
    kNone,
    kGiveUp,
    // The follower drops new entries until the save has ended, and catches up afterwards.
    kDropEntries,
  };
  struct Situation {
    std::uint64_t resident_bytes = 0;
    raft::LogRoom log_room = raft::LogRoom::kAmple;
    bool leads = false;
  };

  // Call when a save begins, also directly after another one.
  void begun(std::uint64_t resident_bytes) { resident_before_ = resident_bytes; }

  // Only a leader limits its log by refusing writes. If a follower gave up every save, its log
  // would fill the disk. Requires: a snapshot is being written, and memory is short.
  Remedy remedy(const io::MemoryBudget& budget, const Situation& now) const {
    if (!now.leads && now.log_room == raft::LogRoom::kNone) return Remedy::kDropEntries;
    const bool too_much = budget.save_takes_too_much(resident_before_, now.resident_bytes);
    return too_much ? Remedy::kGiveUp : Remedy::kNone;
  }

 private:
  std::uint64_t resident_before_ = 0;
};

}  // namespace anchor::server
