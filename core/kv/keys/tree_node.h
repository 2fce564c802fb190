#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <numeric>
#include <string_view>
#include <utility>

#include "core/kv/keys/tree.h"
#include "core/kv/types/key_range.h"

// The nodes of Tree. Include this file only in tree*.cc.
namespace anchor::kv {

// A leaf takes up 512 bytes: eight cache lines of prefixes and pointers. A search
// touches few lines, and copying a leaf that a snapshot shares is cheap.
inline constexpr std::size_t kCapacity = 31;
// Nodes with fewer elements are refilled. The limit is well below half, so that alternating deletes
// and inserts do not split and merge nodes each time.
inline constexpr std::size_t kLeast = 8;

inline std::size_t common_bytes(std::string_view a, std::string_view b) {
  return static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

// Keys with their prefixes, ascending. In a leaf these are the items themselves, in an inner node
// the separators, which are items without a value.
struct Keys {
  // All keys have at least this many first bytes in common, such as "/registry/pods/". Each prefix
  // is taken after them, where the keys differ.
  std::uint32_t skipped = 0;
  // As in the tree, but zero for separators, whose keys include these bytes.
  std::uint32_t lead = 0;
  std::array<std::uint64_t, kCapacity> prefixes{};
  std::array<ItemRef, kCapacity> items;

  std::string_view key_at(std::size_t at) const { return items[at]->key_after(lead); }
  std::uint64_t prefix_for(std::string_view key) const {
    return prefix_of(key.substr(std::min<std::size_t>(skipped, key.size())));
  }
  // Call after keys were moved between nodes, or replaced by others.
  void compute_prefixes(std::size_t count) {
    if (count == 0) return;
    skipped = static_cast<std::uint32_t>(common_bytes(key_at(0), key_at(count - 1)));
    for (std::size_t at = 0; at < count; ++at) prefixes[at] = prefix_for(key_at(at));
  }
  // Inserts a key among `count` keys, and keeps the prefixes right.
  void insert(std::size_t at, std::size_t count, ItemRef item) {
    open(at, count);
    items[at] = std::move(item);
    prefixes[at] = prefix_for(key_at(at));
    if (at > 0 && at < count) return;
    const bool alike = key_at(count).starts_with(key_at(0).substr(0, skipped));
    if (count == 0 || !alike || key_at(0).size() < skipped) compute_prefixes(count + 1);
  }
  // Starts to load all items, so that a loop over them does not wait for each in turn.
  // Inlined, because g++ drops calls of functions that only prefetch.
  [[gnu::always_inline]] const Keys& prefetched() const {
    for (const ItemRef& item : items) item.prefetch();
    return *this;
  }

  // open() moves [from, count) to the right by `gap`. close() removes the key at `at`.
  void open(std::size_t from, std::size_t count, std::size_t gap = 1) {
    std::copy_backward(prefixes.data() + from, prefixes.data() + count,
                       prefixes.data() + count + gap);
    std::move_backward(items.data() + from, items.data() + count, items.data() + count + gap);
  }
  void close(std::size_t at, std::size_t count) {
    std::copy(&prefixes[at] + 1, prefixes.data() + count, &prefixes[at]);
    std::move(&items[at] + 1, items.data() + count, &items[at]);
    items[count - 1] = {};
  }
  // Moves `count` keys from position `from` to position `at` of another node, without prefixes.
  void move_to(Keys& to, std::size_t from, std::size_t count, std::size_t at) {
    std::move(items.data() + from, items.data() + from + count, to.items.data() + at);
  }
  // Returns the position of the first of `count` keys that is not below `key`, or, with `after`,
  // that is above it.
  std::size_t bound(std::size_t count, std::string_view key, bool after) const {
    if (count == 0) return 0;
    // Counts the lower prefixes in steps of 8, 2 and 1, without a branch to mispredict.
    const std::uint64_t prefix = prefix_for(key);
    std::size_t low = 0;
    const auto is_below = [&](std::size_t at) {
      return static_cast<std::size_t>(at < count) & static_cast<std::size_t>(prefixes[at] < prefix);
    };
    static_assert(kCapacity == 31);
    low += 8 * (is_below(7) + is_below(15) + is_below(23));
    low += 2 * (is_below(low + 1) + is_below(low + 3) + is_below(low + 5));
    low += is_below(low);
    // Long keys often have equal prefixes. The search among those should wait for memory only once.
    std::size_t high = low;
    for (; high < count && prefixes[high] == prefix; ++high) items[high].prefetch_with_key();
    // Every key here has the skipped bytes. This one is likely to be needed anyway.
    const std::string_view near = key_at(std::min(low, count - 1));
    const int order = key.substr(0, skipped).compare(near.substr(0, skipped));
    if (order != 0) return order < 0 ? 0 : count;

    const auto below = [&](const ItemRef& item) {
      return after ? item->key_after(lead) <= key : item->key_after(lead) < key;
    };
    return static_cast<std::size_t>(
        std::partition_point(items.data() + low, items.data() + high, below) - items.data());
  }
};

// `count` is the number of items in a leaf, and of children in an inner node.
struct Tree::Node {
  explicit Node(bool is_leaf) : leaf(is_leaf) {}
  // Returns the number of items in this node and below it.
  std::size_t size() const;

  std::atomic<std::uint32_t> references{1};
  const bool leaf;
  std::uint16_t count = 0;
};

struct Tree::Leaf : Node {
  explicit Leaf(std::uint32_t lead) : Node(true) { keys.lead = lead; }
  Leaf(const Leaf& other) : Node(true), keys(other.keys.prefetched()) { count = other.count; }
  ~Leaf() { keys.prefetched(); }
  std::string_view key(std::size_t at) const { return keys.key_at(at); }

  Keys keys;
};

// Child i holds the keys from separator i - 1 (inclusive) to separator i (exclusive).
struct Tree::Inner : Node {
  Inner() : Node(false) {}
  Inner(const Inner& other)
      : Node(false), separators(other.separators), children(other.children), sizes(other.sizes) {
    count = other.count;
  }
  std::size_t child_of(std::string_view key) const {
    return separators.bound(count - 1U, key, true);
  }

  Keys separators;
  std::array<NodeRef, kCapacity> children;
  // Number of items below each child, so that items can be counted without visiting them.
  std::array<std::size_t, kCapacity> sizes{};
};

inline std::size_t Tree::Node::size() const {
  if (leaf) return count;
  const auto& sizes = static_cast<const Inner&>(*this).sizes;
  return std::accumulate(sizes.begin(), sizes.begin() + count, std::size_t{0});
}

struct Tree::Split {
  ItemRef previous;   // the item that was replaced, or null
  ItemRef separator;  // set if the node split: `right` holds the keys from here on
  NodeRef right;
};

}  // namespace anchor::kv
