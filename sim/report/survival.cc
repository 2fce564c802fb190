#include "sim/report/survival.h"

#include <array>
#include <cstdint>
#include <vector>

#include "core/base/text.h"
#include "sim/report/explanation.h"

namespace anchor::sim {
namespace {

struct FaultName {
  FaultCounts::Kind kind;
  const char* singular;
  const char* plural;
};

// The other counts are of a fault's details or consequences.
constexpr auto kFaultNames = std::to_array<FaultName>({
    {FaultCounts::kCrashes, "crash", "crashes"},
    {FaultCounts::kPauses, "paused server", "paused servers"},
    {FaultCounts::kStarvations, "starved server", "starved servers"},
    {FaultCounts::kPartitions, "partition", "partitions"},
    {FaultCounts::kSlowLinks, "slow link", "slow links"},
    {FaultCounts::kResets, "broken connection", "broken connections"},
    {FaultCounts::kLost, "lost message", "lost messages"},
    {FaultCounts::kDuplicated, "repeated message", "repeated messages"},
    {FaultCounts::kCorrupted, "corrupted message", "corrupted messages"},
    {FaultCounts::kDelayed, "late message", "late messages"},
    {FaultCounts::kSlowDisks, "slow disk", "slow disks"},
    {FaultCounts::kDiskShortages, "full disk", "full disks"},
    {FaultCounts::kRots, "damaged disk", "damaged disks"},
    {FaultCounts::kLostDisks, "lost disk", "lost disks"},
    {FaultCounts::kDamagedRecords, "unreadable entry", "unreadable entries"},
    {FaultCounts::kSavesFailed, "failed snapshot", "failed snapshots"},
    {FaultCounts::kVanishings, "deletion of files", "deletions of files"},
    {FaultCounts::kMemoryShortages, "shortage of memory", "shortages of memory"},
    {FaultCounts::kDamages, "server with wrong data", "servers with wrong data"},
    {FaultCounts::kCopies, "start from an old copy", "starts from old copies"},
    {FaultCounts::kClones, "cloned server", "cloned servers"},
    {FaultCounts::kClockJumps, "jump of a clock", "jumps of clocks"},
    {FaultCounts::kChanges, "change of the members", "changes of the members"},
});

std::string counted(std::uint64_t count, const char* singular, const char* plural) {
  return grouped(count) + " " + (count == 1 ? singular : plural);
}

}  // namespace

std::string survival_text(const Totals& run) {
  auto counts = run.faults.of;
  counts[FaultCounts::kCrashes] +=
      counts[FaultCounts::kCrashesInStep] + counts[FaultCounts::kCrashesBetweenWrites];
  std::vector<std::string> faults;
  for (const auto& [kind, singular, plural] : kFaultNames) {
    if (counts.at(kind) > 0) faults.push_back(counted(counts.at(kind), singular, plural));
  }
  std::string text = faults.empty() ? "The run had no faults" : "The cluster survived ";
  for (std::size_t i = 0; i < faults.size(); ++i)
    text += (i == 0 ? "" : i + 1 == faults.size() ? " and " : ", ") + faults[i];
  return wrapped(text + ". With " + counted(run.elections, "election", "elections") +
                     ", it served " + counted(run.writes, "write", "writes") + " and " +
                     counted(run.reads, "read", "reads") + ".",
                 0, kTextColumns);
}

}  // namespace anchor::sim
