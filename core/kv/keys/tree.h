#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/kv/types/item.h"

namespace anchor::kv {

// The store's keys in byte order: a B+ tree whose nodes are reference-counted and shared between
// copies. Copying a tree copies one reference. The copy does not change when the original does, and
// any thread may read it. A write changes a node in place if no other tree shares it, and otherwise
// copies the node and the path to it (Rodeh, "B-trees, Shadowing, and Clones", 2008).
class Tree {
 public:
  Tree() = default;
  // Takes Item::key_after(lead) for the key of each item.
  explicit Tree(std::uint32_t lead) : lead_(lead) {}
  Tree(const Tree&) = default;
  // Leaves the other tree empty.
  Tree(Tree&& other) noexcept
      : root_(std::move(other.root_)), size_(std::exchange(other.size_, 0)), lead_(other.lead_) {}
  Tree& operator=(Tree other) noexcept {
    root_ = std::move(other.root_);
    size_ = other.size_;
    lead_ = other.lead_;
    return *this;
  }
  ~Tree() = default;

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  // Returns null if the key does not exist. The reference is valid until this tree is changed.
  const ItemRef* find(std::string_view key) const;

  // Returns the number of keys below `key`.
  std::size_t rank(std::string_view key) const;

  // Stores the item under its key. Returns the item that it replaces, or null.
  ItemRef put(ItemRef item);
  // Does the same with the item that `create` returns, which must have this key. `create` is called
  // once, with the key's current item or null.
  using Create = std::function<ItemRef(const Item* current)>;
  ItemRef put(std::string_view key, const Create& create);
  // Returns the erased item, or null if the key did not exist.
  ItemRef erase(std::string_view key);

  // A position in the tree, valid until the tree is changed. To continue reading during writes,
  // copy the tree first.
  class Cursor;
  // Returns a cursor at the first key that is not below `key`.
  Cursor lower_bound(std::string_view key) const;
  Cursor begin() const;
  // Returns a cursor at the last key; invalid if the tree is empty.
  Cursor last() const;

  // Frees trees node by node. Destroying a large tree takes tens of milliseconds.
  class Disposal;

  // Asserts the invariants of every node; for tests.
  void check_invariants() const;

 private:
  struct Node;
  struct Leaf;
  struct Inner;
  struct Split;
  struct Extent;

  // A counted reference to a node, or null.
  class NodeRef {
   public:
    NodeRef() = default;
    explicit NodeRef(Node* adopted) : node_(adopted) {}
    NodeRef(const NodeRef& other);
    NodeRef(NodeRef&& other) noexcept : node_(std::exchange(other.node_, nullptr)) {}
    NodeRef& operator=(NodeRef other) noexcept {
      std::swap(node_, other.node_);
      return *this;
    }
    ~NodeRef();

    explicit operator bool() const { return node_ != nullptr; }
    const Node* get() const { return node_; }
    // Returns the node for writing. If the node is shared, replaces it here with a copy first.
    Node* writable();

   private:
    Node* node_ = nullptr;
  };

  static Split put_into(NodeRef& ref, std::string_view key, const Create& create);
  static Split put_into_leaf(Leaf& leaf, std::string_view key, const Create& create);
  static void add_child(Inner& inner, std::size_t at, Split& split, Split& out);
  static ItemRef erase_from(NodeRef& ref, std::string_view key);
  static void refill(Inner& inner, std::size_t child);
  static void balance_leaves(Inner& inner, std::size_t left);
  static void balance_inners(Inner& inner, std::size_t left);
  static Extent check_node(const Node* node, bool root, const std::string_view* low,
                           const std::string_view* high);

  NodeRef root_;
  std::size_t size_ = 0;
  std::uint32_t lead_ = 0;
};

class Tree::Cursor {
 public:
  bool valid() const { return depth_ > 0; }
  // Requires: valid().
  const ItemRef& item() const;
  // Moves to the next key; after the last key the cursor is invalid. Requires: valid().
  void next();
  // Moves to the previous key; before the first key the cursor is invalid. Requires: valid().
  void previous();

 private:
  friend class Tree;
  struct Step {
    const Node* node;
    std::size_t at;
  };
  // Maximum depth. Every node but the root has at least eight children, so a deeper tree would not
  // fit in memory.
  static constexpr std::size_t kDeepest = 16;

  void push(const Node* node, std::size_t at);
  void descend_first(const Node* node);
  void descend_last(const Node* node);

  // The path from the root to a leaf: the first `depth_` steps. Zero steps: the cursor is invalid.
  std::array<Step, kDeepest> path_{};
  std::size_t depth_ = 0;
};

class Tree::Disposal {
 public:
  void add(Tree tree) {
    if (tree.root_) nodes_.push_back(std::move(tree.root_));
  }
  bool empty() const { return nodes_.empty(); }
  // Releases one node. Requires: !empty().
  void release_next();

 private:
  std::vector<NodeRef> nodes_;
};

inline Tree::Cursor Tree::begin() const {
  return lower_bound({});
}

}  // namespace anchor::kv
