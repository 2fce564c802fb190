#include "core/kv/types/range_set.h"

#include <algorithm>
#include <utility>

namespace anchor::kv {

RangeSet::RangeSet(std::vector<KeyRange> ranges) {
  std::erase_if(ranges, [](const KeyRange& range) { return range.empty(); });
  std::ranges::sort(ranges, {}, &KeyRange::start);
  for (KeyRange& range : ranges) {
    if (parts_.empty() || (parts_.back().end && *parts_.back().end < range.start)) {
      parts_.push_back(std::move(range));
    } else if (range.ends_after(parts_.back())) {
      parts_.back().end = std::move(range.end);
    }
  }
}

const KeyRange* RangeSet::part_with(std::string_view key) const {
  // Most sets that a check tries lie wholly before or after the key.
  if (parts_.empty() || !parts_.back().ends_after(key) || key < parts_.front().start)
    return nullptr;
  const auto part = std::ranges::partition_point(
      parts_, [&](const KeyRange& each) { return !each.ends_after(key); });
  return part->start <= key ? &*part : nullptr;
}

std::span<const KeyRange> RangeSet::parts_in(const KeyRange& range) const {
  const auto first = std::ranges::partition_point(
      parts_, [&](const KeyRange& part) { return !part.ends_after(range.start); });
  return {first, std::ranges::partition_point(first, parts_.end(), [&](const KeyRange& part) {
            return part.overlaps(range);
          })};
}

}  // namespace anchor::kv
