#include "core/kv/keys/range_view.h"

#include <algorithm>
#include <string_view>

namespace anchor::kv {

std::size_t count_keys(const Tree& tree, const KeyRange& range) {
  if (range.empty()) return 0;
  return (range.end ? tree.rank(*range.end) : tree.size()) - tree.rank(range.start);
}

RangeView RangeView::part(KeyRange range) const {
  const auto first_from = [this](std::string_view key) {
    return std::ranges::lower_bound(changes_, key, {}, &Change::key);
  };
  const auto begin = first_from(range.start);
  const auto end = range.end ? std::max(begin, first_from(*range.end)) : changes_.end();
  RangeView part(tree_, std::move(range), revision_);
  part.shared_changes_ = shared_changes_;
  part.changes_ = {begin, end};
  return part;
}

std::size_t RangeView::count() const {
  if (range_.empty()) return 0;
  std::size_t count = count_keys(tree_, range_);
  for (const Change& change : changes_) {
    if (!change.before) ++count;
    if (!change.after) --count;
  }
  return count;
}

RangeView::Reader::Reader(const RangeView& view, bool reverse) : view_(&view), reverse_(reverse) {
  const KeyRange& range = view.range_;
  if (range.empty()) {
    change_at_ = view.changes_.size();
    return;
  }
  tree_at_ = view.tree_.lower_bound(range.start);
  Tree::Cursor beyond = range.end ? view.tree_.lower_bound(*range.end) : Tree::Cursor();
  if (reverse) {
    std::swap(tree_at_, beyond);
    for (Tree::Cursor* cursor : {&tree_at_, &beyond}) {
      if (cursor->valid()) {
        cursor->previous();
      } else {
        *cursor = view.tree_.last();
      }
    }
  }
  if (beyond.valid()) beyond_ = beyond.item().get();
  settle();
}

const ItemRef& RangeView::Reader::next() {
  const ItemRef& item = peek();
  settle();
  return item;
}

bool RangeView::Reader::in_tree() const {
  return tree_at_.valid() && tree_at_.item().get() != beyond_;
}

void RangeView::Reader::advance_tree() {
  if (reverse_) {
    tree_at_.previous();
  } else {
    tree_at_.next();
  }
}

// Finds the next item. If a key has changed since the tree, the change replaces the tree's item.
void RangeView::Reader::settle() {
  current_ = nullptr;
  const auto& changes = view_->changes_;
  while (!peek() && (in_tree() || any_change())) {
    if (!any_change()) {
      current_ = &tree_at_.item();
      return advance_tree();
    }
    const Change& change = changes[reverse_ ? changes.size() - 1 - change_at_ : change_at_];
    int order = in_tree() ? tree_at_.item()->key().compare(change.key()) : 1;
    if (reverse_ && in_tree()) order = -order;
    if (order < 0) {
      current_ = &tree_at_.item();
      return advance_tree();
    }
    if (order == 0) advance_tree();
    ++change_at_;
    current_ = &change.after;
  }
}

}  // namespace anchor::kv
