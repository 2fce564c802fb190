#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/kv/keys/range_view.h"

namespace anchor::kv {

// Reads one level of a view as a file system would show it. A folder is the part of a key up to
// and including the first '/' after the prefix. The reader jumps over a folder's keys, so an entry
// takes O(log n), whatever the folder holds.
class FolderReader {
 public:
  struct Entry {
    const Item* item = nullptr;  // the key; for a folder, the first of its keys that was read
    std::string_view folder{};   // empty if the entry is a key
    std::size_t key_count = 1;
  };

  // Reads only the keys in `parts`, which ascend and do not overlap. Requires: the parts are within
  // the view's range, and their keys begin with a prefix of `prefix_bytes`. An entry stays valid as
  // long as `view`, which must outlive the reader.
  FolderReader(const RangeView& view, std::vector<KeyRange> parts, std::size_t prefix_bytes,
               bool reverse);
  FolderReader(const FolderReader&) = delete;
  FolderReader& operator=(const FolderReader&) = delete;

  // Returns the first item of the next entry; null at the end.
  const Item* peek();
  // Requires: peek() is not null.
  Entry next();

 private:
  // Removes the folder from the parts that are left. Returns the number of its keys in them.
  std::size_t skip(const KeyRange& folder);

  const RangeView& view_;
  std::vector<KeyRange> parts_;  // not yet read to their end; the current one is the last
  const std::size_t prefix_bytes_;
  const bool reverse_;
  std::optional<RangeView> part_;
  std::optional<RangeView::Reader> reader_;  // of part_
};

// Returns the number of the view's keys in `parts`, which are as for FolderReader.
std::size_t count_keys(const RangeView& view, const std::vector<KeyRange>& parts);

}  // namespace anchor::kv
