#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

namespace anchor::incidents::rules {

// A Unix time or a length of time, in milliseconds.
using Ms = std::int64_t;
// Numbers from records are limited to this, so that no sum overflows.
inline constexpr Ms kNever = Ms{1} << 46;
// Two members may see the same moment in samples that end this far apart.
inline constexpr Ms kBlur = 1200;

constexpr Ms limited(std::uint64_t number) {
  return static_cast<Ms>(std::min<std::uint64_t>(number, kNever));
}

struct Span {
  Ms from = 0;
  Ms until = 0;

  Ms length() const { return until - from; }
  Span widened(Ms before, Ms after) const { return {from - before, until + after}; }
  Span blurred() const { return widened(kBlur, kBlur); }
  bool overlaps(Span other) const { return from < other.until && other.from < until; }
  void include(Span other) { *this = {std::min(from, other.from), std::max(until, other.until)}; }
};

// A set of times, as disjoint spans in ascending order.
class Spans {
 public:
  Spans() = default;
  // Joins spans that are at most `gap` apart.
  explicit Spans(std::vector<Span> spans, Ms gap = 0);

  const std::vector<Span>& all() const { return spans_; }
  auto begin() const { return spans_.begin(); }
  auto end() const { return spans_.end(); }

  std::span<const Span> overlapping(Span span) const;
  bool overlaps(Span span) const { return !overlapping(span).empty(); }
  Ms length_in(Span span) const;
  Spans with(const Spans& other) const;
  Spans without(const Spans& other) const;
  Spans widened(Ms before, Ms after) const;

 private:
  std::vector<Span> spans_;
};

}  // namespace anchor::incidents::rules
