#include "core/replica/reads/range_index.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/assert.h"

namespace anchor {

// --- Searching ----------------------------------------------------------------------------------

struct RangeIndex::Search {
  std::string_view first;
  std::string_view last;
  std::size_t most;
  std::vector<std::uint64_t>& found;

  bool add_subtree(const Link& node) const {
    if (!node || !node->ends_last->ends_after(first)) return true;
    if (!add_subtree(node->children[0])) return false;
    if (node->range->start > last) return true;
    if (node->range->ends_after(first)) {
      if (found.size() >= most) return false;
      found.push_back(node->id);
    }
    return add_subtree(node->children[1]);
  }
};

bool RangeIndex::find(std::string_view first, std::string_view last, std::size_t most,
                      std::vector<std::uint64_t>& found) const {
  return Search{first, last, most, found}.add_subtree(root_);
}

// --- Changing -----------------------------------------------------------------------------------

void RangeIndex::insert(const kv::KeyRange& range, std::uint64_t id) {
  insert(root_, range, id);
}

void RangeIndex::erase(const kv::KeyRange& range, std::uint64_t id) {
  erase(root_, range, id);
}

void RangeIndex::insert(Link& link, const kv::KeyRange& range, std::uint64_t id) {
  if (!link) {
    link = std::make_unique<Node>(Node{.range = &range, .id = id});
    return;
  }
  insert(link->child_towards(range, id), range, id);
  balance(link);
}

void RangeIndex::erase(Link& link, const kv::KeyRange& range, std::uint64_t id) {
  ANCHOR_ASSERT(link != nullptr);
  if (link->id != id) {
    erase(link->child_towards(range, id), range, id);
  } else if (link->children[1]) {
    Link next = take_first(link->children[1]);
    next->children = std::move(link->children);
    link = std::move(next);
  } else {
    link = std::move(link->children[0]);
    return;
  }
  balance(link);
}

RangeIndex::Link RangeIndex::take_first(Link& link) {
  if (!link->children[0]) {
    Link first = std::move(link);
    link = std::move(first->children[1]);
    return first;
  }
  Link first = take_first(link->children[0]);
  balance(link);
  return first;
}

RangeIndex::Link& RangeIndex::Node::child_towards(const kv::KeyRange& other,
                                                  std::uint64_t other_id) {
  return children[std::tie(other.start, other_id) < std::tie(range->start, id) ? 0 : 1];
}

// --- Balancing ----------------------------------------------------------------------------------

void RangeIndex::Node::update() {
  height = 1 + std::max(height_of(children[0]), height_of(children[1]));
  ends_last = range;
  for (const Link& child : children) {
    if (child && child->ends_last->ends_after(*ends_last)) ends_last = child->ends_last;
  }
}

// Makes the child on this side the root of the subtree.
void RangeIndex::lift_child(Link& link, std::size_t side) {
  Link lifted = std::move(link->children[side]);
  link->children[side] = std::move(lifted->children[1 - side]);
  link->update();
  lifted->children[1 - side] = std::move(link);
  lifted->update();
  link = std::move(lifted);
}

// Requires: both children are balanced, and their heights differ by two at most.
void RangeIndex::balance(Link& link) {
  const std::size_t higher = height_of(link->children[0]) > height_of(link->children[1]) ? 0 : 1;
  Link& child = link->children[higher];
  if (height_of(child) <= height_of(link->children[1 - higher]) + 1) return link->update();
  if (height_of(child->children[1 - higher]) > height_of(child->children[higher]))
    lift_child(child, 1 - higher);
  lift_child(link, higher);
}

}  // namespace anchor
