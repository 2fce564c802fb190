#include "io/diagnosis/incidents/time_spans.h"

#include <utility>

namespace anchor::incidents::rules {

Spans::Spans(std::vector<Span> spans, Ms gap) {
  std::ranges::sort(spans, {}, &Span::from);
  for (const Span span : spans) {
    if (span.length() <= 0) continue;
    if (spans_.empty() || span.from > spans_.back().until + gap) spans_.push_back(span);
    spans_.back().include(span);
  }
}

std::span<const Span> Spans::overlapping(Span span) const {
  const auto first = std::ranges::upper_bound(spans_, span.from, {}, &Span::until);
  return {first, std::ranges::lower_bound(first, end(), span.until, {}, &Span::from)};
}

Ms Spans::length_in(Span span) const {
  Ms sum = 0;
  for (const Span each : overlapping(span))
    sum += std::min(each.until, span.until) - std::max(each.from, span.from);
  return sum;
}

Spans Spans::with(const Spans& other) const {
  std::vector<Span> both = spans_;
  both.insert(both.end(), other.begin(), other.end());
  return Spans(std::move(both));
}

Spans Spans::without(const Spans& other) const {
  std::vector<Span> rest;
  for (Span span : spans_) {
    for (const Span hole : other.overlapping(span))
      rest.push_back({std::exchange(span.from, hole.until), hole.from});
    rest.push_back(span);
  }
  return Spans(std::move(rest));
}

Spans Spans::widened(Ms before, Ms after) const {
  std::vector<Span> wider = spans_;
  for (Span& span : wider) span = span.widened(before, after);
  return Spans(std::move(wider));
}

}  // namespace anchor::incidents::rules
