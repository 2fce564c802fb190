#pragma once

#include <utility>

#include "core/raft/types/step.h"

namespace anchor::raft {

// Whether this server is short of disk, of memory or of time to apply entries, and when its log's
// file is shrunk.
class Shortage {
 public:
  bool of_disk() const { return disk_; }
  bool of_memory() const { return memory_; }
  bool of_time() const { return time_; }
  void set_time(bool applies_late) { time_ = applies_late; }
  void set_disk(bool nearly_full) { disk_ = shrink_due_ = nearly_full; }
  void set_memory(bool nearly_full) { memory_ = nearly_full; }

  // The disk has become nearly full in this step.
  bool shrink_due() const { return shrink_due_; }
  void request_shrink() { shrink_due_ = true; }
  // Makes the batch shrink the file then, and with each later compaction. Returns whether it does.
  bool take_unwritten(PersistBatch& batch) {
    batch.shrink = std::exchange(shrink_due_, false) || (disk_ && batch.compact_to);
    return batch.shrink;
  }

 private:
  bool disk_ = false;
  bool memory_ = false;
  bool time_ = false;
  bool shrink_due_ = false;
};

}  // namespace anchor::raft
