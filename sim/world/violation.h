#pragma once

#include <concepts>
#include <string>
#include <string_view>
#include <utility>

namespace anchor::sim {

// The exit codes of anchor-sim.
enum class ExitCode : int {
  kHeld = 0,
  kUsage = 1,
  kSafety = 2,
  kNotLinearizable = 3,
  kLiveness = 4,
  kCrash = 5,
  kNotDeterministic = 6,
  kTooManyExcuses = 7,
};

// A check that failed. Checkers throw it to end the simulation, since later events mean nothing.
struct Violation {
  ExitCode kind = ExitCode::kSafety;
  std::string invariant;  // its id, as in docs/internals/simulator.md
  std::string detail;
};

// Thrown to end a simulation in which the faults have destroyed more than a cluster must survive.
struct Excused {
  std::string reason;
};

[[noreturn]] inline void violated(ExitCode kind, std::string invariant, std::string detail) {
  throw Violation{kind, std::move(invariant), std::move(detail)};
}

inline void check(bool holds, const char* invariant, std::string_view detail) {
  if (!holds) violated(ExitCode::kSafety, invariant, std::string(detail));
}

// For checks in every step: `describe` returns the detail, and is called only on a failure.
template <std::invocable Describe>
void check(bool holds, const char* invariant, const Describe& describe) {
  if (!holds) violated(ExitCode::kSafety, invariant, describe());
}

// The same for a promise that something happens in time.
template <std::invocable Describe>
void check_timely(bool holds, const char* invariant, const Describe& describe) {
  if (!holds) violated(ExitCode::kLiveness, invariant, describe());
}

}  // namespace anchor::sim
