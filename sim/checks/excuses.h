#pragma once

#include <array>
#include <cstdint>
#include <string>

namespace anchor::sim {

// Counts the cases in which a check does not apply, because nothing is promised or nothing can be
// told. A check that excuses ever more would pass in silence, so each rate has a ceiling.
struct Excuses {
  enum Kind : std::uint8_t {
    kBeyondRepair,         // of all runs
    kNoQuorumWithData,     // of the checks of the recovery
    kNoRightMajority,      // of the checks of the recovery after a wrong state
    kAfterWrongState,      // of the answers
    kAfterClockJump,       // of the steps
    kFailedWhenDisturbed,  // of the answers
    kDisturbed,            // of the periodic checks of service
    kNoTimeForAnswer,      // of the requests
    kDelayedWrite,         // of the requests in the checks of the recovery
    kForsakenLock,         // of the checks of the recovery
    kAmbiguousStep,        // of the steps that refuse a vote
    kKinds,
  };
  struct Limit {
    const char* name;
    // For the same number of seeds in each sound profile. Each leaves room for chance above the
    // rate that docs/internals/testing.md gives.
    std::uint64_t ceiling_ppm;
  };
  static constexpr std::array<Limit, kKinds> kLimits{{{"beyond_repair", 10'000},
                                                      {"no_quorum_with_data", 80'000},
                                                      {"no_right_majority", 450'000},
                                                      {"after_wrong_state", 150'000},
                                                      {"after_clock_jump", 130'000},
                                                      {"failed_when_disturbed", 220'000},
                                                      {"disturbed", 600'000},
                                                      {"no_time_for_answer", 400'000},
                                                      {"delayed_write", 1'000},
                                                      {"forsaken_lock", 100'000},
                                                      {"ambiguous_step", 10'000}}};
  struct Rate {
    std::uint64_t excused = 0;
    std::uint64_t cases = 0;
  };

  // Counts one case, and returns `excused`.
  bool note(Kind kind, bool excused) {
    add(kind, {excused ? 1U : 0U, 1});
    return excused;
  }
  void add(std::size_t kind, Rate rate) {
    of[kind].excused += rate.excused;
    of[kind].cases += rate.cases;
  }
  void add(const Excuses& other) {
    for (std::size_t kind = 0; kind < of.size(); ++kind) add(kind, other.of[kind]);
  }
  // Returns a line for each rate that is above its ceiling, or has no cases.
  std::string above_ceilings() const;

  std::array<Rate, kKinds> of{};
};

}  // namespace anchor::sim
