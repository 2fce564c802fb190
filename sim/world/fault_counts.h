#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace anchor::sim {

// How often each kind of fault happened.
struct FaultCounts {
  enum Kind : std::uint8_t {
    kLost,
    kDuplicated,  // immediately, or much later
    kCorrupted,
    kDelayed,
    kCut,  // lost in a partition
    kIntercepted,
    kPartitions,
    kCrowds,
    kResets,
    kTimeouts,  // of connections that a large message has held up
    kCrashes,
    kCrashesInStep,
    kCrashesBetweenWrites,
    kStops,
    kPauses,
    kStarvations,
    kSlowLinks,
    kSlowDisks,
    kDiskShortages,
    kMemoryShortages,
    kDamagedRecords,
    kVanishings,
    kClockJumps,
    kDamages,
    kCopies,
    kClones,
    kRestores,
    // Actions of the operator.
    kChanges,
    kTransfers,
    kMoves,
    kLostDisks,
    kSnapshotsSaved,
    kSavesFailed,
    kSnapshotsReceived,
    kSnapshotsAcrossChanges,  // the members changed while it was sent
    kStatesDropped,
    // Entries that leaders have read from their disks, and that starts have applied from there.
    kEntriesRead,
    kEntriesReplayed,
    kRots,
    // How servers were repaired: while they ran, with entries or a snapshot, or by a new log.
    kScrubFindings,
    kLogsMended,
    kLogsShortened,
    kCommitsDoubted,
    kCommitsLost,  // entries that were stored, and not fetched again
    kForcesRefused,
    kClustersForced,
    kTakeovers,
    kMarksRemoved,
    kKinds,
  };
  static constexpr std::array<const char*, kKinds> kNames = {"lost",
                                                             "duplicated",
                                                             "corrupted",
                                                             "delayed",
                                                             "cut",
                                                             "intercepted",
                                                             "partitions",
                                                             "crowds",
                                                             "resets",
                                                             "timeouts",
                                                             "crashes",
                                                             "crashes_in_step",
                                                             "crashes_between_writes",
                                                             "stops",
                                                             "pauses",
                                                             "starvations",
                                                             "slow_links",
                                                             "slow_disks",
                                                             "disk_shortages",
                                                             "memory_shortages",
                                                             "damaged_records",
                                                             "vanishings",
                                                             "clock_jumps",
                                                             "damages",
                                                             "copies",
                                                             "clones",
                                                             "restores",
                                                             "changes",
                                                             "transfers",
                                                             "moves",
                                                             "lost_disks",
                                                             "snapshots_saved",
                                                             "saves_failed",
                                                             "snapshots_received",
                                                             "snapshots_across_changes",
                                                             "states_dropped",
                                                             "entries_read",
                                                             "entries_replayed",
                                                             "rots",
                                                             "scrub_findings",
                                                             "logs_mended",
                                                             "logs_shortened",
                                                             "commits_doubted",
                                                             "commits_lost",
                                                             "forces_refused",
                                                             "clusters_forced",
                                                             "takeovers",
                                                             "marks_removed"};

  void add(const FaultCounts& other) {
    for (std::size_t i = 0; i < of.size(); ++i) of[i] += other.of[i];
  }

  std::array<std::uint64_t, kKinds> of{};
};

}  // namespace anchor::sim
