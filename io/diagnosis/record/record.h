// What a server remembers of its last days. All times are Unix times in milliseconds, by the clocks
// of the cluster's majority where the server knew them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "io/diagnosis/record/sample.h"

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

// All metrics at one time.
struct MetricValues {
  std::uint64_t time_ms = 0;
  std::map<std::string, double> values{};  // by name and labels, as in GET /metrics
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
  std::vector<MetricValues> metrics{};
  std::map<std::string, std::string> options{};  // those that were given, without the dashes
  std::uint64_t id = 0;                          // random
  std::string machine_boot{};                    // changes with each start of the machine
  std::uint64_t short_runs_before = 0;           // in a row

  Run without_lists() const {
    return {.started_ms = started_ms,
            .last_ms = last_ms,
            .ending = ending,
            .code = code,
            .version = version,
            .options = options,
            .id = id,
            .machine_boot = machine_boot,
            .short_runs_before = short_runs_before};
  }
};

// Calls `visit` with the time of each item in the lists of a Run.
void for_each_time(auto& run, const auto& visit) {
  for (auto& sample : run.samples) visit(sample.end_ms);
  for (auto& change : run.leader_changes) visit(change.time_ms);
  for (auto& event : run.events) visit(event.time_ms);
  for (auto& verdict : run.verdicts) visit(verdict.time_ms);
  for (auto& metrics : run.metrics) visit(metrics.time_ms);
}

struct Period {
  std::uint64_t from_ms = 0;
  std::uint64_t until_ms = UINT64_MAX;

  bool overlaps(Period other) const {
    return from_ms <= other.until_ms && other.from_ms <= until_ms;
  }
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
