#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "core/kv/types/key_range.h"

namespace anchor {

// Finds the ranges that have a key among many that overlap. A search takes logarithmic time, and as
// much again for each result.
//
// It is an AVL tree in the order of the ranges' starts. Each node knows the range that ends last in
// its subtree, so a search skips the subtrees that end before the key.
class RangeIndex {
 public:
  // Requires: the id is new, and the range stays at its address, unchanged, until it is erased.
  void insert(const kv::KeyRange& range, std::uint64_t id);
  // Requires: both were inserted together.
  void erase(const kv::KeyRange& range, std::uint64_t id);

  // Adds the ids of the ranges that have a key from `first` to `last`, both included. Stops and
  // returns false if `found` would get more than `most` elements.
  bool find(std::string_view first, std::string_view last, std::size_t most,
            std::vector<std::uint64_t>& found) const;
  int height() const { return height_of(root_); }

 private:
  struct Node;
  using Link = std::unique_ptr<Node>;
  struct Node {
    const kv::KeyRange* range = nullptr;
    std::uint64_t id = 0;
    const kv::KeyRange* ends_last = range;
    int height = 1;
    std::array<Link, 2> children{};  // the earlier ranges, and the later ones

    Link& child_towards(const kv::KeyRange& other, std::uint64_t other_id);
    // Sets `ends_last` and `height` from the children.
    void update();
  };
  struct Search;

  static int height_of(const Link& link) { return link ? link->height : 0; }
  static void insert(Link& link, const kv::KeyRange& range, std::uint64_t id);
  static void erase(Link& link, const kv::KeyRange& range, std::uint64_t id);
  static Link take_first(Link& link);
  static void lift_child(Link& link, std::size_t side);
  static void balance(Link& link);

  Link root_;
};

}  // namespace anchor
