#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "sim/actors/simulation.h"
#include "sim/trace/names.h"
#include "sim/trace/trace.h"

namespace anchor::sim {

// Writes down the actions of a run as a trace.
class Recorder final : private Witness {
 public:
  // Call before the world starts.
  void observe(Driver& driver);
  // Returns a trace whose replay has the same result. Does not use the driver.
  Trace finish(const SimulationResult& result);

 private:
  struct Recovery {
    std::size_t lines_before = 0;
    TraceLine line;
  };

  void performing(const Action& action, RequestId first) override;

  const World* world_ = nullptr;
  std::optional<Names> names_;
  Trace trace_;
  // The lines of the requests whose names no line has used yet.
  std::map<std::string, std::size_t> unused_;
  std::map<std::size_t, std::pair<std::string, std::size_t>> first_uses_;  // by the request's line
  std::optional<Recovery> recovery_;
};

}  // namespace anchor::sim
