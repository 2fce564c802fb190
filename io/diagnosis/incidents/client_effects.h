// What clients could notice, whatever its cause.
#pragma once

#include <string>
#include <vector>

#include "io/diagnosis/incidents/found_faults.h"

namespace anchor::incidents::rules {

struct Effect {
  enum class Kind : std::uint8_t {
    kElection,
    kHandOver,
    kNoWrites,
    kNoLeaderKnown,
    kSlow,
    kFailures
  };
  Kind kind = Kind::kSlow;
  Span span{};
  std::string member{};        // whose clients noticed it, or the old leader
  bool serious = true;         // it is reported even without a cause
  std::uint64_t delay_us = 0;  // the delay that a cause must explain
  std::string successor{};
};

// Returns the effects, ascending by their beginning.
std::vector<Effect> find_effects(const ClusterPast& past, const FoundFaults& found);

// Returns "no writes for 0.6 s; node2 took over from node1", for example.
std::string effects_text(const ClusterPast& past, const std::vector<Effect>& effects);

}  // namespace anchor::incidents::rules
