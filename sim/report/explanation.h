#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/report/failover.h"
#include "sim/report/journal.h"
#include "sim/world/violation.h"

namespace anchor::sim {

// A run in words, on about one page.
struct Explanation {
  struct Section {
    std::string title;
    std::vector<std::string> lines;
  };

  std::string headline;
  // What was promised, what broke it, and what clients noticed.
  std::vector<std::string> summary{};
  std::vector<Section> sections{};
  // The index of the entry that the violation is about.
  std::optional<raft::Index> index{};
  // The server whose step has broken the promise.
  std::optional<std::size_t> culprit{};
  std::optional<Failover> failover{};
};

Explanation explain(const Journal& journal, const std::optional<Violation>& violation);
std::string explanation_text(const Explanation& explanation);

// The width of the prose that the simulator prints.
constexpr std::size_t kTextColumns = 100;

}  // namespace anchor::sim
