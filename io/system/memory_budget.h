#pragma once

#include <algorithm>
#include <cstdint>

#include "core/replica/replica_io.h"

namespace anchor::io {

// The memory of a process.
struct MemoryUse {
  // Anonymous memory, which the kernel cannot reclaim. It includes gaps that the allocator keeps.
  std::uint64_t resident_bytes = 0;
  // The part of it that holds objects.
  std::uint64_t allocated_bytes = 0;
};

// Divides the memory that a server may use (docs/reference/resources.md, "Memory").
class MemoryBudget {
 public:
  explicit MemoryBudget(std::uint64_t limit_bytes) : limit_bytes_(limit_bytes) {}

  std::uint64_t limit_bytes() const { return limit_bytes_; }
  // Returns the counted size of a state that fits with its overhead, in whole MiB.
  std::uint64_t state_bytes() const {
    return std::max(limit_bytes_ / 2 / kMiB, std::uint64_t{1}) * kMiB;
  }
  // Returns the limit that suits a state of this size.
  static std::uint64_t needed_for(std::uint64_t state_bytes) { return 2 * state_bytes; }
  // Returns `bytes`, or less if a queue of that size would not fit beside a full state.
  std::uint64_t queue_bytes(std::uint64_t bytes) const {
    return std::min(bytes, std::max(limit_bytes_ / 16, 4 * kMiB));
  }

  // Below this much resident memory, the room is ample.
  std::uint64_t ample_bytes() const { return percent(kTightMemoryPercent); }
  // Returns the room that is left. A shortage ends a little later than it began.
  MemoryRoom room(const MemoryUse& use, MemoryRoom before) const {
    const std::uint64_t slack = before == MemoryRoom::kShort ? percent(2) : 0;
    if (use.allocated_bytes + slack >= percent(kShortMemoryPercent) ||
        use.resident_bytes + slack >= percent(85)) {
      return MemoryRoom::kShort;
    }
    return use.allocated_bytes >= ample_bytes() ? MemoryRoom::kTight : MemoryRoom::kAmple;
  }
  // Returns whether a server that is short of memory must give up the snapshot that it saves, whose
  // copy of the state keeps the values that are overwritten. `before` is the resident memory when
  // the save began. The save may use a third of what was left then, since a slow disk delays its
  // end.
  bool save_takes_too_much(std::uint64_t before, std::uint64_t resident_bytes) const {
    return resident_bytes > before && 3 * (resident_bytes - before) + before >= fatal_bytes();
  }
  // Above this much resident memory, the kernel is about to kill the process. The rest is for the
  // kernel's own memory and for the program.
  std::uint64_t fatal_bytes() const {
    return limit_bytes_ - std::clamp(16 * kMiB, percent(3), percent(10));
  }

 private:
  static constexpr std::uint64_t kMiB = 1 << 20;

  std::uint64_t percent(std::uint64_t share) const { return limit_bytes_ / 100 * share; }

  std::uint64_t limit_bytes_;
};

}  // namespace anchor::io
