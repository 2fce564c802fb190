#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cli/backup/catalog.h"

namespace anchor::cli::backup {

// The times in the names of a cluster's objects, in the order of the log. That order is certain, so
// a time that goes backwards proves a wrong clock, even if no agent has recorded a jump.
class Timeline {
 public:
  explicit Timeline(const Catalog& catalog);

  // Returns the index of the object with the latest time up to `time_ms`; zero if there is none. A
  // snapshot after that index may have later writes, whatever its name says.
  std::uint64_t index_at(std::uint64_t time_ms) const;
  // Returns the time of the span's end, without the times from before a clock was set back.
  std::uint64_t end_ms_of(const Span& span) const;
  // Returns a jump because of which the writes around this time may have wrong times.
  std::optional<ClockJump> jump_affecting(std::uint64_t time_ms) const;

 private:
  struct Mark {
    std::uint64_t index = 0;
    std::uint64_t time_ms = 0;
    std::uint64_t complete_ms = 0;  // later marks have at least this time
    bool is_claim = false;
  };

  // Returns the jump if the mark at this position is older than the one before it.
  std::optional<ClockJump> setback_at(std::size_t at) const;
  std::optional<ClockJump> recorded_jump_affecting(std::uint64_t time_ms) const;
  bool is_recorded(const ClockJump& setback) const;

  std::vector<Mark> marks_;
  std::vector<JumpObject> recorded_;
};

}  // namespace anchor::cli::backup
