#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/kv/store.h"

// How the store changes its keys. Include this file only in core/kv/store*.cc.
namespace anchor::kv {

class Store::Writing {
 public:
  explicit Writing(Store& store) : store_(store), revision_(store.revision_.next()) {}

  // Both return the previous item, or null. put() requires that the lease exists or is zero.
  ItemRef put(std::string_view key, ByteView value, LeaseId lease);
  ItemRef erase(std::string_view key);
  // Erases the keys of the range, passes each erased item to `show`, and returns their number.
  template <typename Show>
  std::uint64_t erase_range(const KeyRange& range, Show show);

  // Returns the store's revision, which is new if anything was changed.
  Revision finish();

 private:
  void record(ItemRef before, ItemRef after);

  Store& store_;
  Revision revision_;
  bool changed_ = false;
};

template <typename Show>
std::uint64_t Store::Writing::erase_range(const KeyRange& range, Show show) {
  // The view keeps the erased items, and is not changed by erasing them.
  const RangeView view = store_.view(range);
  RangeView::Reader reader(view);
  std::uint64_t count = 0;
  for (; reader.peek(); ++count) {
    const ItemRef& item = reader.next();
    show(erase(item->key()));
  }
  return count;
}

}  // namespace anchor::kv
