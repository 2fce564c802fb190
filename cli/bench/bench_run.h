#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "cli/bench/bench_workload.h"
#include "cli/bench/latency_histogram.h"
#include "cli/command/context.h"
#include "cli/command/output.h"

namespace anchor::cli {

struct BenchResult {
  // Successful requests that were answered during the measurement.
  std::uint64_t ops = 0;
  Duration elapsed{};
  // Latencies of the successful requests that were in flight at some time during the measurement.
  LatencyHistogram latencies{};
  // Requests that were rejected with status 429 or 503: the server was overloaded or had no leader.
  std::uint64_t refused = 0;
  // Requests that failed for other reasons, without those whose outcome is unknown.
  std::uint64_t errors = 0;
  // Writes that may or may not have been applied.
  std::uint64_t unknown = 0;
  // The most recent problem; empty if there was none.
  std::string last_problem{};
  bool interrupted = false;
};

struct BenchProgress {
  const char* phase = "";
  // Progress of the phase, in percent.
  unsigned percent = 0;
  std::uint64_t ops = 0;
};

// Callbacks that report the progress of the load.
struct BenchReports {
  // Called several times a second.
  std::function<void(const BenchProgress&)> progress;
  // Called with a line for each connection that opens or is lost.
  std::function<void(const std::string&)> connection;
};

// Writes the keys if the mode reads them, warms up, then measures. Returns when the measurement is
// finished, or on SIGINT.
std::expected<BenchResult, Failure> run_bench_load(const GlobalOptions& options,
                                                   const BenchPlan& plan,
                                                   const BenchReports& reports);

}  // namespace anchor::cli
