#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "cli/backup/segment_reader.h"

namespace anchor::cli::backup {

// What the times in a log show about wrong clocks.
struct ClockSigns {
  // By how much a time in the log has missed the interval in which the agent saw it.
  std::uint64_t differ_ms = 0;
  // The last place at which the times go backwards.
  std::optional<ClockJump> setback{};
};

// Reads the entries of segments in their order, each once, and finds when they were written.
class LogCursor {
 public:
  // Commands before the first dated one are from `undated_until_ms` or earlier.
  LogCursor(SegmentReader segments, std::uint64_t undated_until_ms)
      : segments_(std::move(segments)), undated_until_ms_(undated_until_ms) {}

  // Moves forward to the entry after `index`, and returns it; null at the end.
  Result<const raft::Entry*> entry_after(std::uint64_t index);
  // These two describe the current entry.
  Interval time() const { return time_; }
  const SegmentObject& segment() const { return segments_.last(); }

  // Returns the index of the next command whose time ends within `wanted`; zero if there is none
  // before the end or a damaged segment. Does not move. Requires: the current entry is later than
  // `wanted`, so such a command exists only if a clock was set back.
  Result<std::uint64_t> find_return_to(Interval wanted);
  // Covers all entries that were read, also by find_return_to().
  const ClockSigns& signs() const { return signs_; }

 private:
  void take_time_of(const DatedEntry& dated);

  SegmentReader segments_;
  std::uint64_t undated_until_ms_;
  std::vector<DatedEntry> entries_;  // of the last segment
  std::size_t next_ = 0;
  std::uint64_t index_ = 0;  // of the current entry
  Interval time_;
  std::uint64_t dated_ms_ = 0;  // the time in the last dated command; zero before the first
  ClockSigns signs_;
};

}  // namespace anchor::cli::backup
