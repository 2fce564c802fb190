#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "core/kv/keys/history.h"
#include "core/kv/keys/tree.h"
#include "core/kv/types/item.h"
#include "core/kv/types/key_range.h"
#include "core/kv/types/kv_types.h"

namespace anchor::kv {

// Returns the number of the tree's keys that are in the range, in O(log n).
std::size_t count_keys(const Tree& tree, const KeyRange& range);

// The keys of a range at one revision. The view shares the store's tree. It does not change when
// the store does, and any thread may read it.
class RangeView {
 public:
  // `changes` lead from the tree to the revision. They are ascending, one for each key, and all in
  // the range.
  RangeView(Tree tree, KeyRange range, Revision revision, std::vector<Change> changes = {})
      : tree_(std::move(tree)), range_(std::move(range)), revision_(revision) {
    if (changes.empty()) return;
    shared_changes_ = std::make_shared<const std::vector<Change>>(std::move(changes));
    changes_ = *shared_changes_;
  }

  Revision revision() const { return revision_; }
  const KeyRange& range() const { return range_; }
  // Returns the tree to which the changes apply.
  const Tree& tree() const { return tree_; }
  std::size_t change_count() const { return changes_.size(); }
  // Returns the changes of the whole view of which this may be a part; null if there are none.
  const std::shared_ptr<const std::vector<Change>>& shared_changes() const {
    return shared_changes_;
  }
  // Returns a view that shares this one's memory. Requires: `range` is within range().
  RangeView part(KeyRange range) const;
  // Returns the number of keys, in O(log n + m) for m changes since the tree.
  std::size_t count() const;

  // Reads the items once, in ascending or descending order. The view must outlive the reader.
  class Reader;

 private:
  Tree tree_;
  KeyRange range_;
  Revision revision_;
  // Shared, so that copying a view does not copy thousands of changes.
  std::shared_ptr<const std::vector<Change>> shared_changes_;
  std::span<const Change> changes_;
};

class RangeView::Reader {
 public:
  explicit Reader(const RangeView& view, bool reverse = false);

  // Returns the next item; null at the end.
  const ItemRef& peek() const { return current_ != nullptr ? *current_ : none_; }
  // Returns the next item and moves on. An item stays valid as long as the view.
  const ItemRef& next();

 private:
  bool in_tree() const;
  bool any_change() const { return change_at_ < view_->changes_.size(); }
  void advance_tree();
  void settle();

  const RangeView* view_;
  bool reverse_;
  Tree::Cursor tree_at_;
  std::size_t change_at_ = 0;     // from the end, if reversed
  const Item* beyond_ = nullptr;  // the tree's first item after the range, in the reader's order
  const ItemRef* current_ = nullptr;
  ItemRef none_;
};

}  // namespace anchor::kv
