#pragma once

#include <string>

#include "core/base/assert.h"
#include "sim/trace/replay.h"
#include "sim/trace/trace_recorder.h"
#include "tests/paths.h"

namespace anchor::sim {

inline Trace parsed(const std::string& text) {
  auto trace = parse_trace(text);
  ANCHOR_ASSERT(trace.has_value(), trace.error().message);
  return *std::move(trace);
}

inline Trace trace_of(const std::string& lines) {
  return parsed("anchor-trace 2\n" + lines);
}

struct Recording {
  SimulationResult result;
  Trace trace;
};

inline Recording record(const SimulationOptions& options) {
  Recorder recorder;
  const SimulationResult result =
      simulate(options, [&](Driver& driver) { recorder.observe(driver); });
  return {result, recorder.finish(result)};
}

// Replays the trace. Returns "held", or else the violation or the first line that was skipped.
inline std::string verdict_of(const Trace& trace) {
  std::string skipped;
  SimulationResult result =
      replay(trace, {.skipped = [&](const TraceLine& line, const std::string& reason) {
               if (skipped.empty()) skipped = std::to_string(line.number) + " skipped: " + reason;
             }});
  judge_expected_violation(trace, result);
  if (result.violation) return result.violation->invariant + ": " + result.violation->detail;
  return skipped.empty() ? "held" : skipped;
}

}  // namespace anchor::sim
