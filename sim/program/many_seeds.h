#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "sim/trace/replay.h"

// Runs one trace with many seeds.
namespace anchor::sim {

struct SeedRange {
  std::uint64_t first = 1;
  std::uint64_t last = 1;
};

// Parses the value of --seeds: "5..9", or "20" for 1..20.
Result<SeedRange> parse_seeds(std::string_view text);

// Counts the seeds in which each line of a trace was skipped or had a note.
class LineTally {
 public:
  // Lets the options report to this tally, for the run with the next seed.
  void begin_seed(std::uint64_t seed, ReplayOptions& options);
  bool seed_has_skipped() const { return skipped_; }
  // Returns a line for each finding. `place` names a line of the trace by its number.
  std::string text(const std::function<std::string(std::size_t)>& place) const;

 private:
  struct Finding {
    std::uint64_t first_seed = 0;
    std::string reasons{};  // in that seed
    std::uint64_t last_seed = 0;
    std::uint64_t seeds = 0;
  };

  std::map<std::pair<std::size_t, bool>, Finding> findings_;  // by line, and whether it was skipped
  std::uint64_t seeds_ = 0;
  bool skipped_ = false;
};

struct SeedsResult {
  ExitCode code = ExitCode::kHeld;
  std::string summary{};
  std::string notes{};
};

// Replays the trace from `file` with each seed. A crash of the code ends the series.
SeedsResult replay_seeds(Trace trace, const std::string& file, SeedRange seeds);

}  // namespace anchor::sim
