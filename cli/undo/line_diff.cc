#include "cli/undo/line_diff.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>

namespace anchor::cli::undo {
namespace {

using LineSpan = std::span<const std::string_view>;

// The search takes memory for the square of the edits, and time for the compared lines.
constexpr std::size_t kEditsMost = 2000;
constexpr std::size_t kComparisonsMost = 20'000'000;

// Element [edits][removed] is how many old lines are passed after that many edits, of which
// `removed` remove a line and the others add one.
using Frontiers = std::vector<std::vector<std::uint32_t>>;

// Returns whether the furthest path to this element of Frontiers ends with a removal.
bool ends_with_removal(const std::vector<std::uint32_t>& earlier, std::size_t removed) {
  return removed == earlier.size() || (removed > 0 && earlier[removed - 1] >= earlier[removed]);
}

// Returns the rows up to the first element that reaches both ends, which is the last one.
std::optional<Frontiers> search(LineSpan before, LineSpan after) {
  Frontiers reach;
  std::size_t comparisons = 0;
  for (std::size_t edits = 0; edits <= kEditsMost && comparisons < kComparisonsMost; ++edits) {
    reach.emplace_back();
    for (std::size_t removed = 0; removed <= edits; ++removed) {
      std::size_t x = 0;
      if (edits > 0) {
        const std::vector<std::uint32_t>& earlier = reach[edits - 1];
        x = ends_with_removal(earlier, removed) ? earlier[removed - 1] + 1 : earlier[removed];
      }
      std::size_t y = x - removed + (edits - removed);
      for (; x < before.size() && y < after.size() && before[x] == after[y]; ++x, ++y)
        ++comparisons;
      reach[edits].push_back(static_cast<std::uint32_t>(x));
      if (x >= before.size() && y >= after.size()) return reach;
    }
  }
  return std::nullopt;
}

// Follows the path back from its end. Both texts have `skipped` lines before the searched ones.
std::vector<LineChange> changes_along(const Frontiers& reach, std::size_t skipped) {
  std::vector<LineChange> changes;
  std::size_t removed = reach.back().size() - 1;
  for (std::size_t edits = reach.size() - 1; edits > 0; --edits) {
    const bool removes = ends_with_removal(reach[edits - 1], removed);
    if (removes) --removed;
    const std::size_t x = skipped + reach[edits - 1][removed];
    const std::size_t y = x - removed + (edits - 1 - removed);
    LineChange change{x, removes ? 1U : 0U, y, removes ? 0U : 1U};
    if (!changes.empty() && changes.back().before == x + change.removed) {
      change.removed += changes.back().removed;
      change.added += changes.back().added;
      changes.pop_back();
    }
    changes.push_back(change);
  }
  std::ranges::reverse(changes);
  return changes;
}

}  // namespace

Lines lines_of(std::string_view text) {
  Lines lines;
  while (!text.empty()) {
    lines.push_back(text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1));
    text.remove_prefix(lines.back().size());
  }
  return lines;
}

std::vector<LineChange> changed_lines(const Lines& before, const Lines& after) {
  const auto head =
      static_cast<std::size_t>(std::ranges::mismatch(before, after).in1 - before.begin());
  LineSpan old_lines = LineSpan(before).subspan(head);
  LineSpan new_lines = LineSpan(after).subspan(head);
  while (!old_lines.empty() && !new_lines.empty() && old_lines.back() == new_lines.back()) {
    old_lines = old_lines.first(old_lines.size() - 1);
    new_lines = new_lines.first(new_lines.size() - 1);
  }
  if (old_lines.empty() && new_lines.empty()) return {};
  const bool has_both = !old_lines.empty() && !new_lines.empty();
  if (const auto reach = has_both ? search(old_lines, new_lines) : std::nullopt)
    return changes_along(*reach, head);
  return {{head, old_lines.size(), head, new_lines.size()}};
}

}  // namespace anchor::cli::undo
