#include "core/raft/types/log_outline.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/assert.h"

namespace anchor::raft {

LogOutline::LogOutline(LogPosition base, Configured base_configuration)
    : terms_{base}, configurations_{std::move(base_configuration)} {}

std::optional<Term> LogOutline::term_at(Index index) const {
  if (index < base().index || index > last().index) return std::nullopt;
  if (index >= terms_.back().index) return terms_.back().term;
  return std::prev(std::ranges::upper_bound(terms_, index, {}, &LogPosition::index))->term;
}

LogPosition LogOutline::possible_agreement(LogPosition position) const {
  if (position.index < base().index) return position;
  const auto later = std::ranges::upper_bound(terms_, position.term, {}, &LogPosition::term);
  if (later == terms_.begin()) return {base().index.previous(), position.term};
  const Index end = later == terms_.end() ? last().index : later->index.previous();
  const Index index = std::min(position.index, end);
  return {index, *term_at(index)};
}

std::uint64_t LogOutline::end_of(Index index) const {
  ANCHOR_ASSERT(index >= base().index && index <= last().index);
  return ends_[index - base().index];
}

Index LogOutline::reach_back(Index last, std::uint64_t max_bytes) const {
  if (bytes_between(base().index, last) <= max_bytes) return base().index;
  return base().index + (std::ranges::lower_bound(ends_, end_of(last) - max_bytes) - ends_.begin());
}

Index LogOutline::reach_forward(Index after, std::uint64_t max_bytes) const {
  if (bytes_between(after, last().index) <= max_bytes) return last().index;
  const auto beyond = std::ranges::upper_bound(ends_, end_of(after) + max_bytes);
  return base().index + (beyond - ends_.begin() - 1);
}

std::span<const LogOutline::Configured> LogOutline::configurations_from(Index index) const {
  const auto after = std::ranges::upper_bound(configurations_, index, {}, &Configured::index);
  ANCHOR_ASSERT(after != configurations_.begin());
  return {std::prev(after), configurations_.end()};
}

const LogOutline::Configured& LogOutline::configuration_at(Index index) const {
  return configurations_from(index).front();
}

void LogOutline::extend(const Entry& entry) {
  const LogPosition end = last();
  ANCHOR_ASSERT(entry.index == end.index.next() && entry.term >= end.term);
  const auto* configuration = std::get_if<SharedConfiguration>(&entry.payload);
  // The base's configuration may be newer than this entry, if it comes from a later snapshot.
  if (configuration != nullptr && entry.index > configuration_index()) {
    configurations_.push_back({entry.index, *configuration});
  }
  if (entry.term > end.term) terms_.push_back({entry.index, entry.term});
  ends_.push_back(ends_.back() + entry_bytes(entry));
}

void LogOutline::drop_after(Index index) {
  ANCHOR_ASSERT(index >= base().index && index <= last().index);
  ends_.resize(index - base().index + 1);
  while (terms_.back().index > index) terms_.pop_back();
  while (configurations_.back().index > index) configurations_.pop_back();
}

void LogOutline::drop_up_to(Index index) {
  ANCHOR_ASSERT(index >= base().index && index <= last().index);
  ends_.erase(ends_.begin(), ends_.begin() + static_cast<std::ptrdiff_t>(index - base().index));
  const auto later = std::ranges::upper_bound(terms_, index, {}, &LogPosition::index);
  terms_.erase(terms_.begin(), std::prev(later));
  terms_.front().index = index;
  while (configurations_.size() > 1 && configurations_[1].index <= index) {
    configurations_.erase(configurations_.begin());
  }
}

}  // namespace anchor::raft
