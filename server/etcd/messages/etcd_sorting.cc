#include "server/etcd/messages/etcd_sorting.h"

#include <string>
#include <string_view>
#include <utility>

#include "core/base/assert.h"

namespace anchor::etcd {
namespace {

using ItemList = std::vector<const kv::Item*>;

struct ExpandedItem {
  const kv::Item* item;
  std::string expanded;

  explicit ExpandedItem(const kv::Item* of)
      : item(of), expanded(of->is_compressed() ? of->copy_of_value() : std::string()) {}
  bool precedes(const ExpandedItem& other, const ItemOrder& order) const {
    return order.precedes(value() <=> other.value(), *item, *other.item);
  }
  std::string_view value() const {
    return item->is_compressed() ? expanded : as_text(item->stored_value());
  }
};

// Returns the first items of the run that begins at `next`, and moves `next` behind that run.
ItemList sort_run(ItemList::const_iterator& next, ItemList::const_iterator end,
                  const ItemOrder& order, std::size_t run_bytes) {
  const auto before = [&order](const ExpandedItem& a, const ExpandedItem& b) {
    return a.precedes(b, order);
  };
  // Once `first` has reached the limit, it is a heap whose top sorts last. One comparison then
  // rules out most other items.
  std::vector<ExpandedItem> first;
  for (std::size_t bytes = 0; next != end && bytes < run_bytes; ++next) {
    ExpandedItem item(*next);
    bytes += sizeof(ExpandedItem) + item.expanded.size();
    if (first.size() < order.limit) {
      first.push_back(std::move(item));
      if (first.size() == order.limit) std::ranges::make_heap(first, before);
    } else if (before(item, first.front())) {
      std::ranges::pop_heap(first, before);
      first.back() = std::move(item);
      std::ranges::push_heap(first, before);
    }
  }
  std::ranges::sort(first, before);
  ItemList sorted;
  sorted.reserve(first.size());
  for (const ExpandedItem& each : first) sorted.push_back(each.item);
  return sorted;
}

}  // namespace

ItemList first_by_value(const ItemList& items, const ItemOrder& order, std::size_t run_bytes) {
  ANCHOR_ASSERT(order.limit > 0);
  struct Head {
    ExpandedItem first;
    ItemList::const_iterator next;
    ItemList::const_iterator end;
  };
  std::vector<ItemList> runs;
  for (auto next = items.begin(); next != items.end();)
    runs.push_back(sort_run(next, items.end(), order, run_bytes));
  if (runs.size() == 1) return std::move(runs.front());
  std::vector<Head> heads;
  for (const ItemList& run : runs)
    heads.push_back({ExpandedItem(run.front()), run.begin() + 1, run.end()});
  const auto later = [&order](const Head& a, const Head& b) {
    return b.first.precedes(a.first, order);
  };
  std::ranges::make_heap(heads, later);
  ItemList merged;
  while (!heads.empty() && merged.size() < order.limit) {
    std::ranges::pop_heap(heads, later);
    Head& head = heads.back();
    merged.push_back(head.first.item);
    if (head.next == head.end) {
      heads.pop_back();
    } else {
      head.first = ExpandedItem(*head.next++);
      std::ranges::push_heap(heads, later);
    }
  }
  return merged;
}

}  // namespace anchor::etcd
