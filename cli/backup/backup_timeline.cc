#include "cli/backup/backup_timeline.h"

#include <algorithm>

#include "core/base/arithmetic.h"

namespace anchor::cli::backup {

Timeline::Timeline(const Catalog& catalog) : recorded_(catalog.jumps) {
  const std::vector<SegmentObject>& segments = catalog.segments;
  std::uint64_t last = 0;
  for (std::size_t at = 0; at < segments.size(); ++at) {
    const SegmentObject& segment = segments[at];
    // Segments overlap after an agent was paused, and its time may be from before the pause.
    const bool overlaps = segment.first <= last ||
                          (at + 1 < segments.size() && segments[at + 1].first <= segment.last);
    last = std::max(last, segment.last);
    const std::uint64_t time_ms = segment.reached.time_ms;
    if (!overlaps && time_ms > 0) marks_.push_back({segment.last, time_ms, time_ms});
  }
  for (const SnapshotObject& snapshot : catalog.snapshots)
    marks_.push_back({snapshot.index, snapshot.time_ms, snapshot.reached().time_ms});
  std::ranges::stable_sort(marks_, {}, &Mark::index);
  // A claim counts only if it was written after all other objects, and its log includes them.
  const ClaimObject claim = catalog.claim.value_or(ClaimObject());
  if (claim.time_ms > 0 && claim.last >= std::max(last, claim.snapshot) &&
      !catalog.snapshots.empty() && claim.snapshot >= catalog.snapshots.back().index)
    marks_.push_back({claim.last, claim.time_ms, claim.time_ms, true});
}

std::uint64_t Timeline::index_at(std::uint64_t time_ms) const {
  Mark latest;
  for (const Mark& mark : marks_) {
    if (!mark.is_claim && mark.time_ms <= time_ms && mark.time_ms >= latest.time_ms) latest = mark;
  }
  return latest.index;
}

std::optional<ClockJump> Timeline::setback_at(std::size_t at) const {
  const Mark& mark = marks_[at];
  // Objects with the same index may have been written in any order.
  if (at == 0 || (marks_[at - 1].index == mark.index && !mark.is_claim)) return std::nullopt;
  const ClockJump step{marks_[at - 1].complete_ms, mark.time_ms};
  return step.to_ms + kClockJumpMs < step.from_ms ? std::optional(step) : std::nullopt;
}

std::uint64_t Timeline::end_ms_of(const Span& span) const {
  auto at = static_cast<std::size_t>(
      std::ranges::upper_bound(marks_, span.last_index, {}, &Mark::index) - marks_.begin());
  std::uint64_t end_ms = 0;
  while (at > 0 && marks_[at - 1].index >= span.snapshots.front().index) {
    const Mark& mark = marks_[--at];
    end_ms = std::max(end_ms, std::min(mark.complete_ms, mark.time_ms));
    if (setback_at(at)) return end_ms;
  }
  return span.end.time_ms;
}

// Jumps that cancel each other affect only the times between their ends. After any other jump, it
// is unknown whether the clock was wrong before it, or has been wrong since.
std::optional<ClockJump> Timeline::recorded_jump_affecting(std::uint64_t time_ms) const {
  std::optional<ClockJump> first;
  ClockJump sum;
  bool has_earlier = false;
  bool has_later = false;
  for (const JumpObject& object : recorded_) {
    const ClockJump& jump = object.jump;
    if (!first) first = jump;
    sum = {sum.from_ms + jump.from_ms, sum.to_ms + jump.to_ms};
    has_earlier = has_earlier || std::min(jump.from_ms, jump.to_ms) <= time_ms + kClockJumpMs;
    has_later = has_later || std::max(jump.from_ms, jump.to_ms) + kClockJumpMs >= time_ms;
    if (has_earlier && has_later) break;
    if (sum.from_ms > sum.to_ms + kClockJumpMs || sum.to_ms > sum.from_ms + kClockJumpMs) continue;
    first.reset();
    sum = {};
    has_earlier = has_later = false;
  }
  return first;
}

bool Timeline::is_recorded(const ClockJump& setback) const {
  return std::ranges::any_of(recorded_, [&](const JumpObject& object) {
    return object.jump.from_ms + kClockJumpMs >= setback.from_ms &&
           object.jump.to_ms <= setback.to_ms + kClockJumpMs;
  });
}

// Before a setback, the clock may have been ahead for any time. Or it was behind afterwards, and
// any later step of the same size may be its correction.
std::optional<ClockJump> Timeline::jump_affecting(std::uint64_t time_ms) const {
  if (const auto jump = recorded_jump_affecting(time_ms)) return jump;
  std::uint64_t longest_step_ms = 0;  // of those that end after `time_ms`
  for (std::size_t at = marks_.size(); at-- > 1;) {
    const auto setback = setback_at(at);
    if (setback && !is_recorded(*setback) &&
        (time_ms <= setback->from_ms || longest_step_ms >= setback->from_ms - setback->to_ms))
      return setback;
    if (marks_[at].time_ms < time_ms) continue;
    longest_step_ms =
        std::max(longest_step_ms, minus_or_zero(marks_[at].time_ms, marks_[at - 1].time_ms));
  }
  return std::nullopt;
}

}  // namespace anchor::cli::backup
