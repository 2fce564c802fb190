#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace anchor::record {

// What a server measures each second. Files have the names of figures, not their numbers.
enum class Figure : std::uint8_t {
  // Sums over the sample's time.
  kWrites,  // answered to this server's clients
  kReads,
  kFailedRequests,  // for a cause in the cluster, such as no leader or no room
  kSyncs,
  kLoopCpuUs,
  kRunQueueUs,  // the loop's thread waited for a processor
  kThrottledUs,
  kMajorFaults,
  kCpuPressureUs,
  kMemoryPressureUs,
  kIoPressureUs,

  // The highest values in the sample's time.
  kWriteP99Us,  // of one second
  kReadP99Us,
  kSlowestWriteUs,
  kSlowestReadUs,
  kOldestRequestUs,  // that is still pending
  kStandstillUs,     // the lateness of the loop's timer
  kStandstillCpuUs,  // the processor time that the loop has used meanwhile
  kSlowestStepUs,
  kSlowestSyncUs,
  kOldestSyncUs,  // that is still pending
  kSlowestCommitUs,
  kElectionTimeoutMs,  // as configured
  kClockAheadMs,       // of the majority's
  kClockBehindMs,
  kResidentBytes,
  kSwappedBytes,

  // 1 if it was so at any moment of the sample's time.
  kLeads,
  kLeaderless,
  kStopping,
  kRepairing,
  kSlowDisk,  // this and the next four as in the status, from which the verdict follows
  kStarved,
  kShortOfDisk,
  kShortOfMemory,
  kOverloaded,
  kOverQuota,
  kSavesSnapshot,
  kKnowsThrottling,  // the kernel tells it
  kKnowsPressure,
};
inline constexpr std::size_t kFigureCount = std::to_underlying(Figure::kKnowsPressure) + 1;

// Returns "slowest_sync_us", for example.
std::string_view name_of(Figure figure);
std::optional<Figure> figure_named(std::string_view name);

// The connection to another member, at its worst in the sample's time.
struct Link {
  std::string peer{};
  std::uint64_t slowest_round_trip_us = 0;  // zero if none has ended
  std::uint64_t oldest_pending_us = 0;      // the age of the oldest message without an answer
  std::uint64_t match_lag = 0;              // known only to a leader
  bool disconnected = false;
  // How far the peer's wall clock is ahead of this record's times, give or take the error.
  std::int64_t clock_ahead_ms = 0;
  std::uint64_t clock_error_ms = 0;  // zero if the peer's clock is unknown
};

// The client that has caused the most work on this server. Rates are per second.
struct BusiestClient {
  std::string kind{};  // as in monitor::ClientLoad; empty if there was no client
  std::string name{};
  std::uint64_t requests = 0;
  std::uint64_t work = 0;
  std::uint64_t percent = 0;  // of all clients' work
};

// The figures of about one second. A sample is longer if the server stood still, or after merge().
struct Sample {
  std::uint64_t end_ms = 0;
  std::uint64_t length_ms = 0;  // by the boot clock
  std::array<std::uint64_t, kFigureCount> figures{};
  std::vector<Link> links{};  // to every other member, ascending by name
  BusiestClient busiest{};

  std::uint64_t& operator[](Figure figure) { return figures[std::to_underlying(figure)]; }
  std::uint64_t operator[](Figure figure) const { return figures[std::to_underlying(figure)]; }

  // Extends this sample by the one that follows it.
  void merge(const Sample& next);
};

}  // namespace anchor::record
