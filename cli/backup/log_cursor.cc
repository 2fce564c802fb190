#include "cli/backup/log_cursor.h"

#include <algorithm>

#include "core/base/arithmetic.h"

namespace anchor::cli::backup {

Result<const raft::Entry*> LogCursor::entry_after(std::uint64_t index) {
  while (index_ <= index) {
    if (next_ < entries_.size()) {
      const DatedEntry& dated = entries_[next_++];
      // Segments may overlap.
      if (dated.entry.index.value() <= index_) continue;
      index_ = dated.entry.index.value();
      take_time_of(dated);
    } else if (segments_.is_at_end()) {
      return nullptr;
    } else {
      entries_.clear();
      next_ = 0;
      entries_ = TRY(segments_.next());
    }
  }
  return &entries_[next_ - 1].entry;
}

void LogCursor::take_time_of(const DatedEntry& dated) {
  const Interval seen = dated.committed;
  if (const std::uint64_t time_ms = logged_ms_of(dated.entry); time_ms != 0) {
    dated_ms_ = time_ms;
    signs_.differ_ms = std::max({signs_.differ_ms, minus_or_zero(seen.from_ms, time_ms),
                                 minus_or_zero(time_ms, seen.to_ms)});
  }
  const std::uint64_t before_ms = time_.from_ms;
  const std::uint64_t to_ms = std::min(seen.to_ms, undated_until_ms_);
  time_ = dated_ms_ != 0 ? Interval{dated_ms_, dated_ms_ + 1000}
                         : Interval{std::min(seen.from_ms, to_ms), to_ms};
  if (time_.to_ms + kClockJumpMs < before_ms) signs_.setback = {before_ms, time_.from_ms};
}

Result<std::uint64_t> LogCursor::find_return_to(Interval wanted) {
  LogCursor scout = *this;
  scout.segments_.end_after(wanted.to_ms);
  while (true) {
    const auto next = scout.entry_after(scout.index_);
    if (!next && next.error().kind == Error::Kind::kUnreachable)
      return std::unexpected(next.error());
    if (!next || *next == nullptr) return 0;
    signs_ = scout.signs_;
    const Interval time = scout.time_;
    if (time.to_ms < wanted.from_ms || time.to_ms > wanted.to_ms ||
        !std::holds_alternative<raft::Command>((*next)->payload))
      continue;
    // Intervals that overlap prove no wrong clock.
    if (time.to_ms <= time_.from_ms && !signs_.setback)
      signs_.setback = {time_.from_ms, time.from_ms};
    return scout.index_;
  }
}

}  // namespace anchor::cli::backup
