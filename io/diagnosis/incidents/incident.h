#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/diagnosis/record/record.h"
#include "io/text/json_fields.h"

namespace anchor::incidents {

enum class Cause : std::uint8_t {
  kUnknown,
  kStandstill,
  kThrottled,
  kSlowDisk,
  kFullDisk,
  kFullMemory,
  kCutLink,
  kSlowLink,
  kGreedyClient,
  kKilled,
  kCrashed,
  kWrongClock,
  kRestart,
  kRollingRestart,
  kHandOver,
  kUnreachable,  // down, frozen or cut off: the member's record does not tell
  kOverload,     // by many clients
  kLongLog,
  kOverQuota,
  kSharedLimit,
  kDamage,
  kStateDiffers,
};

// Returns "slow_disk", for example.
std::string_view name_of(Cause cause);

struct Incident {
  record::Period period{};
  std::string effect{};  // what clients noticed: "no writes for 0.6 s; node2 took over from node1"
  Cause cause = Cause::kUnknown;
  bool planned = false;                 // a restart on request, or a handover
  std::vector<std::string> members{};   // where the cause was; empty if that is unknown
  std::string client{};                 // for kGreedyClient: "user alice"
  std::vector<std::string> evidence{};  // lines: the cause, then what was normal or is missing
  std::string runbook{};                // "docs/operate/runbooks.md#..."; may be empty
  std::string what_if{};                // a command of anchor-sim; empty unless it helps
};

struct Findings {
  std::vector<Incident> incidents{};  // the oldest first
  std::vector<std::string> notes{};   // missing records, gaps, damage and uncertain clocks
};

// Merges the records of one cluster's members into the incidents of the period.
Findings find_incidents(std::span<const record::Record> records, record::Period period);

// Returns whether find_incidents() reads events of this kind.
bool is_evidence(const record::Event& event);

// Returns the fields by their names, with the period as from_ms and until_ms.
io::Json json_of(const Incident& incident);

}  // namespace anchor::incidents
