// Finds the cause of a standstill, for a server's log and for reports alike.
#pragma once

#include <cstdint>

namespace anchor::incidents {

// The time that a server's event loop has lost, and what was measured meanwhile.
struct Standstill {
  enum class Cause : std::uint8_t {
    kThrottling,
    kMemoryPressure,
    kPaging,
    kWork,  // of the loop itself
    kOtherProcesses,
    kUnknown,
  };

  std::uint64_t lost_ms = 0;
  std::uint64_t throttled_ms = 0;
  std::uint64_t memory_pressure_ms = 0;
  std::uint64_t major_faults = 0;
  std::uint64_t worked_ms = 0;
  std::uint64_t queued_ms = 0;  // the loop's thread has waited for a processor

  // Throttling also counts as a wait for a processor, so it is tested first.
  Cause cause() const {
    if (5 * throttled_ms >= lost_ms) return Cause::kThrottling;
    if (2 * memory_pressure_ms >= lost_ms) return Cause::kMemoryPressure;
    // One page in 10 ms keeps a slow disk busy.
    if (10 * major_faults >= lost_ms && 2 * worked_ms < lost_ms) return Cause::kPaging;
    if (2 * (worked_ms + queued_ms) < lost_ms) return Cause::kUnknown;
    return 3 * worked_ms >= queued_ms ? Cause::kWork : Cause::kOtherProcesses;
  }
};

}  // namespace anchor::incidents
