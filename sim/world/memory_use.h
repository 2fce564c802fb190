#pragma once

#include <cstdint>
#include <optional>

#include "core/replica/replica_io.h"

namespace anchor::sim {

// Returns the size of all items that the store keeps in memory, also in outdated forms.
std::uint64_t held_bytes(const kv::Store& store);

// The memory of a process that has Setup::memory_bytes, with the limits of a real server.
class MemoryUse {
 public:
  // Call after each step. Returns whether the room has changed. Reports a violation if a shortage
  // lasts although the state has the size that the manual allows.
  bool follow(const kv::Store& store, std::uint64_t limit_bytes, Instant now);
  MemoryRoom room() const { return room_; }

 private:
  MemoryRoom room_ = MemoryRoom::kAmple;
  std::optional<Instant> wasted_since_;
};

}  // namespace anchor::sim
