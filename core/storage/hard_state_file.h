#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/codec/record_codec.h"

namespace anchor::storage {

// The file "hardstate" is a second copy of the value "stable" in the database. It has a header with
// the format's version and two slots, each in its own disk block, that are written in turn. A torn
// write can damage only the slot with the older copy.

// A slot, and the sequence number of the write to it.
struct HardStateSlot {
  std::size_t number = 0;
  std::uint64_t sequence = 0;

  HardStateSlot next() const { return {1 - number, sequence + 1}; }
  friend bool operator==(const HardStateSlot&, const HardStateSlot&) = default;
};

// Returns whether `a` is more recent: it has the higher term, or at equal terms a vote, then the
// later boot, then the longer promise, then the higher distrusted index, then a known end of the
// log.
bool more_recent(const codec::StableState& a, const codec::StableState& b);

struct HardStateFile {
  codec::StableState state;
  HardStateSlot next;  // never the slot that holds `state`
  // The other slot was written and is damaged. Either a crash tore the write of a state that was
  // never acted on, or the slot held a newer state than this one.
  bool other_damaged = false;
};
// Returns the newest state with a valid checksum. Returns an error if there is none, or if the
// version is unknown.
Result<HardStateFile> read_hard_state_file(const Bytes& file);

// Returns the slot for the next write of this member; nullopt if the file must be created anew.
std::optional<HardStateSlot> next_slot_for(const Bytes& file, const codec::StableState& state);

// Returns a complete new file. The next write goes to kSecondHardStateSlot.
Bytes new_hard_state_file(const codec::StableState& state);
inline constexpr HardStateSlot kSecondHardStateSlot{1, 2};

struct HardStateWrite {
  std::uint64_t offset;  // in the file
  Bytes bytes;
};
HardStateWrite write_hard_state_slot(HardStateSlot slot, const codec::StableState& state);

}  // namespace anchor::storage
