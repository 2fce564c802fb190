#pragma once

#include <functional>
#include <optional>
#include <string>

#include "sim/trace/trace.h"
#include "sim/world/violation.h"

namespace anchor::sim {

// How a replay has failed.
struct Failure {
  // The invariant; for an assertion also its place.
  std::string cause;
  Instant at{};
};

std::string cause_of(const Violation& violation);

struct ShrinkOptions {
  // Replays a candidate. Returns nullopt if all invariants hold.
  std::function<std::optional<Failure>(const Trace&)> test;
  // Returns false when the time is up.
  std::function<bool()> may_go_on;
};

// Returns the smallest trace found that fails for the same cause. Requires: `trace` fails so.
Trace shrink(Trace trace, const Failure& failure, const ShrinkOptions& options);

}  // namespace anchor::sim
