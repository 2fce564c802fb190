#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "core/kv/types/key_range.h"

namespace anchor::kv {

// The keys of any number of ranges.
class RangeSet {
 public:
  // The ranges may be in any order, overlap, or be empty.
  explicit RangeSet(std::vector<KeyRange> ranges);

  // They ascend, are not empty, and do not touch each other.
  const std::vector<KeyRange>& parts() const { return parts_; }
  // Returns null if the key is not in the set.
  const KeyRange* part_with(std::string_view key) const;
  // Returns the parts that share keys with the range.
  std::span<const KeyRange> parts_in(const KeyRange& range) const;

 private:
  std::vector<KeyRange> parts_;
};

}  // namespace anchor::kv
