#pragma once

#include <cstdint>

namespace anchor::sim {

// Damage to what a server has stored.
struct Decay {
  // The last commit of the write-ahead file was durable, and may have been acknowledged. A torn
  // commit follows it, and never was. A start tells them apart only with
  // kv::Capability::kStampedSectors, and only if the harm is a flipped bit.
  enum class Part : std::uint8_t {
    kRecord,
    kSnapshot,
    kHardState,
    kDatabase,
    kLastCommit,
    kTornCommit
  };
  // A record that is cut is lost with all later ones, and one that is deleted leaves a gap, as a
  // damaged write-ahead file does. Only the two copies of the hard state can be swapped: an equal
  // snapshot of another server is no damage.
  enum class Harm : std::uint8_t { kFlipped, kCut, kDeleted, kSwapped };

  bool is_of_commit() const { return part == Part::kLastCommit || part == Part::kTornCommit; }

  Part part{};
  Harm harm{};
  // For a record, the number of records after it. Otherwise it selects the bit or the length.
  std::uint64_t place = 0;
};

// The files that vanish under a running server. One copy of the hard state stays: without it, a
// crash would be a Wipe.
enum class Vanishing : std::uint8_t { kSnapshots, kLog, kBoth };

}  // namespace anchor::sim
