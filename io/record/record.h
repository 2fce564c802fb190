// What a server remembers of its last days. All times are Unix times in milliseconds, by the clocks
// of the cluster's majority where the server knew them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "io/record/sample.h"

namespace anchor::record {

// An event of the server's log.
struct Event {
  std::uint64_t time_ms = 0;
  std::string level{};  // "info", "warn" or "error"
  std::string kind{};   // the field `event`; empty if it has none
  std::string json{};   // as in GET /events; empty in a file for a bug report
};

// The server has got another role, term or leader.
struct LeaderChange {
  std::uint64_t time_ms = 0;
  std::uint64_t term = 0;
  std::string leader{};      // empty: the server knows none
  bool campaigns = false;    // the server asks for votes
  bool handed_over = false;  // the server knows that the last leader has asked for this change
};

// The server's verdict on the cluster has changed.
struct Verdict {
  std::uint64_t time_ms = 0;
  std::string health{};  // monitor::name_of(Health)
  std::string text{};    // empty in a file for a bug report
};

enum class Ending : std::uint8_t {
  kUnknown,  // the process still runs, or no later start has looked
  kStopped,  // on request
  kFailed,   // it has exited with Run::code
  kCrashed,  // by the signal Run::code
  kKilled,   // without a last word, while the machine kept running
  kMachineRestarted,
};

// One process of a server. The lists ascend by time.
struct Run {
  std::uint64_t started_ms = 0;
  std::uint64_t last_ms = 0;  // the last sign of life
  Ending ending = Ending::kUnknown;
  int code = 0;
  std::string version{};
  std::vector<Sample> samples{};
  std::vector<LeaderChange> leader_changes{};
  std::vector<Event> events{};
  std::vector<Verdict> verdicts{};
};

struct Period {
  std::uint64_t from_ms = 0;
  std::uint64_t until_ms = UINT64_MAX;
};

// The record of one member for a period, condensed: samples that are alike are merged, so that its
// size is bounded.
struct Record {
  std::string member{};
  std::string cluster_id{};
  std::vector<Run> runs{};  // the oldest first
  std::uint64_t damaged_bytes = 0;
  std::uint64_t dropped_events = 0;
};

}  // namespace anchor::record
