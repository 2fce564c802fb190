#include "sim/program/many_seeds.h"

#include <algorithm>
#include <vector>

#include "core/base/text.h"
#include "sim/program/containment.h"

namespace anchor::sim {
namespace {

// The seeds that violate the same invariant, or fail at the same `expect` line.
struct FailedSeeds {
  std::pair<std::string, std::size_t> cause;
  std::uint64_t first_seed = 0;
  Violation violation;
  std::uint64_t seeds = 0;
};

bool is_expectation(const Violation& violation) {
  return violation.invariant == "expectation";
}

std::string failure_text(const FailedSeeds& failed, const std::string& file) {
  const std::string seed = std::to_string(failed.first_seed);
  return "violated seed=" + seed + " invariant=" + failed.violation.invariant +
         " seeds=" + std::to_string(failed.seeds) + "\n  " + harmless(failed.violation.detail) +
         "\n  replay: anchor-sim replay " + word_of(file) + " --seed " + seed + "\n";
}

}  // namespace

Result<SeedRange> parse_seeds(std::string_view text) {
  const std::size_t dots = text.find("..");
  const bool is_range = dots != std::string_view::npos;
  const auto first = parse_number(is_range ? text.substr(0, dots) : "1");
  const auto last = parse_number(is_range ? text.substr(dots + 2) : text);
  if (first && last && *first <= *last) return SeedRange{*first, *last};
  return failure("--seeds: expected a range such as 1..1000, or a number of seeds");
}

void LineTally::begin_seed(std::uint64_t seed, ReplayOptions& options) {
  ++seeds_;
  skipped_ = false;
  const auto counter = [this, seed](bool skipped) {
    return [this, seed, skipped](const TraceLine& line, const std::string& reason) {
      skipped_ = skipped_ || skipped;
      const auto [entry, first] = findings_.try_emplace({line.number, skipped}, Finding{seed});
      Finding& finding = entry->second;
      if (finding.first_seed == seed) finding.reasons += (first ? "" : "; ") + reason;
      if (std::exchange(finding.last_seed, seed) != seed || first) ++finding.seeds;
    };
  };
  options.skipped = counter(true);
  options.noted = counter(false);
}

std::string LineTally::text(const std::function<std::string(std::size_t)>& place) const {
  constexpr std::size_t kMost = 20;
  std::string lines;
  std::size_t count = 0;
  for (const auto& [key, finding] : findings_) {
    if (++count > kMost) return lines + "and " + grouped(findings_.size() - kMost) + " more\n";
    lines += place(key.first) + (key.second ? ": skipped in " : ": note in ") +
             grouped(finding.seeds) + " of " + grouped(seeds_) + " seeds, first in seed " +
             std::to_string(finding.first_seed) + ": " + finding.reasons + "\n";
  }
  return lines;
}

SeedsResult replay_seeds(Trace trace, const std::string& file, SeedRange seeds) {
  LineTally tally;
  std::vector<FailedSeeds> failures;
  std::uint64_t held = 0;
  std::uint64_t excused = 0;
  std::size_t last_line = 0;
  ReplayOptions options{.begins = [&](const TraceLine& line) { last_line = line.number; }};
  std::uint64_t& seed = trace.setup.seed;
  for (seed = seeds.first;; ++seed) {
    tally.begin_seed(seed, options);
    SimulationResult result = run_contained(nullptr, [&](const Observe& observe) {
      options.observe = observe;
      return replay(trace, options);
    });
    const bool crashed = result.violation && result.violation->kind == ExitCode::kCrash;
    judge_expected_violation(trace, result);
    if (const auto& violation = result.violation) {
      const std::pair cause(cause_of(*violation), is_expectation(*violation) ? last_line : 0);
      auto same = std::ranges::find(failures, cause, &FailedSeeds::cause);
      if (same == failures.end()) same = failures.insert(same, {cause, seed, *violation});
      ++same->seeds;
    } else {
      ++(result.excuse.empty() ? held : excused);
    }
    if (crashed || seed == seeds.last) break;
  }
  // A bug matters more than an expectation that depends on the seed.
  std::ranges::stable_partition(
      failures, [](const FailedSeeds& failed) { return !is_expectation(failed.violation); });
  SeedsResult result{failures.empty() ? ExitCode::kHeld : failures.front().violation.kind};
  for (const FailedSeeds& failed : failures) result.summary += failure_text(failed, file);
  if (excused > 0) result.summary += "beyond repair in " + grouped(excused) + " seeds\n";
  result.summary +=
      "held in " + grouped(held) + " of " + grouped(seed - seeds.first + 1) + " seeds\n";
  result.notes = tally.text([&](std::size_t line) { return file + ":" + std::to_string(line); });
  return result;
}

}  // namespace anchor::sim
