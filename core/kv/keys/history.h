#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/kv/keys/tree.h"
#include "core/kv/types/item.h"
#include "core/kv/types/key_range.h"
#include "core/kv/types/kv_types.h"

namespace anchor::kv {

// A change of one key at a revision. `before` is null if the key did not exist, `after` if it was
// deleted; never both.
struct Change {
  Revision revision;
  ItemRef before;
  ItemRef after;

  std::string_view key() const { return (after ? after : before)->key(); }
  // Counts the keys and values, and a fixed overhead for the change.
  std::uint64_t size_bytes() const;
};

// The keys at one revision.
struct PastTree {
  Revision revision;
  Tree tree;
};

// A change without the item that it wrote. That item is current, or the key's next change has it.
struct Undo {
  Revision revision;
  // The item before the change. If the change created the key, an item with only that key.
  ItemRef item;

  static Undo of(const Change& change);
  bool creates() const { return item->version() == 0; }
};

// The changes of the newest revisions, in order. Reads at past revisions and watches that start in
// the past are served from them. The history is bounded: older changes are compacted. Values are
// shared with the tree, and a copy shares nearly all memory with the original.
//
// The history also keeps the tree of some revisions. A past state is read from the nearest tree,
// earlier or later, and the changes in between, so the cost does not depend on the length of the
// history. These trees follow from the changes: they affect no answer and are in no snapshot and no
// digest.
class History {
 public:
  // `compacted` is the newest revision whose changes are missing. The state at that revision can
  // still be read, earlier states cannot.
  explicit History(Revision compacted)
      : compacted_(compacted), newest_(compacted), trees_{{compacted, Tree()}} {}

  Revision compacted() const { return compacted_; }
  // The revision of the last change; compacted() if there is none.
  Revision newest() const { return newest_; }
  // Number of changes, and their size.
  std::size_t size() const { return size_; }
  std::uint64_t size_bytes() const { return size_bytes_; }
  // Returns the size of all changes that this history was given, also compacted ones.
  std::uint64_t appended_bytes() const { return appended_bytes_; }
  // Returns the bytes of keys and values in the Undo of all changes.
  std::uint64_t undo_bytes() const { return undo_bytes_; }
  // Returns how many of those bytes compression saves.
  std::uint64_t saved_bytes() const { return saved_bytes_; }
  // Number of changes in memory, including compacted ones.
  std::size_t held() const { return dropped_ + size_; }
  // Digest of the changes, updated in O(1) by each. recomputed_digest() computes it from all
  // changes.
  std::uint64_t digest() const { return digest_; }
  std::uint64_t recomputed_digest() const;

  // Adds a change. Requires: its revision is the one after newest(), or newest() itself if that has
  // changes already. No revision is without changes.
  void append(Change change);
  // Call after the last change of newest(), with the tree that resulted. `size_bytes` is the limit
  // that compact() gets.
  void end_revision(const Tree& tree, std::uint64_t size_bytes);
  // Drops whole revisions, the oldest first, until both limits are met, or only the newest
  // revision is left and `keeps_newest` is set.
  void compact(std::uint64_t revisions, std::uint64_t size_bytes, bool keeps_newest = false);
  // Returns whether compaction has left memory that release() would free.
  bool has_unused() const { return !unused_trees_.empty() || first_chunk_is_unused(); }
  // Frees some of that memory, with about the effort of freeing this number of tree nodes. Each
  // append() also frees more than it uses.
  void release(std::size_t effort);
  // Drops all changes and trees, so that release() frees them. Past states cannot be read
  // afterwards.
  void discard();
  // Rebuilds the past trees of a history that was restored from its changes, starting from the
  // current keys. Returns false if the changes do not lead to these keys.
  bool find_trees(Tree tree, std::uint64_t size_bytes);

  // Past trees, and the change that wrote an item, keep its old form in memory after its value was
  // compressed again. A renewal replaces these by walking back from the present, as a restart does.
  // begin_renewal() does nothing unless an item is outdated, and no renewal is in progress. Call it
  // between two revisions.
  void note_outdated(const Item& item) {
    outdated_bytes_ += kItemBytes + item.stored_value().size();
  }
  std::uint64_t outdated_bytes() const { return outdated_bytes_; }
  void begin_renewal(const Tree& present);
  bool is_renewing() const { return renewal_.has_value(); }
  // Renews up to a few hundred changes. Requires: is_renewing().
  void renew_next();
  // Calls `visit` at least once for each item that a change or a past tree keeps in memory.
  void visit_held(const std::function<void(const Item&)>& visit) const;

  // Requires: at < size().
  const Change& operator[](std::size_t at) const { return kept(at).change; }
  // Speeds up a loop over many changes that has reached `at`: starts to load later items.
  [[gnu::always_inline]] void prefetch_after(std::size_t at) const {
    constexpr std::size_t kAhead = 4;
    if (at + kAhead >= size_) return;
    const Change& change = kept(at + kAhead).change;
    change.before.prefetch();
    change.after.prefetch();
  }
  // Returns the index of the first change after `revision`; size() if there is none.
  std::size_t first_after(Revision revision) const;
  std::size_t changes_after(Revision revision) const { return size() - first_after(revision); }

  // The indexes from `begin` (inclusive) to `end` (exclusive).
  struct Span {
    std::size_t begin = 0;
    std::size_t end = 0;
  };
  // A run is a sequence of deletes in one revision whose keys ascend. Ranges and leases are deleted
  // in this order, so a large revision consists of few runs, and each can be searched by key.
  // Returns the changes from `at` to the end of its run; only this change if it is in none.
  Span rest_of_run(std::size_t at) const;
  // Returns the changes whose keys are in the range. Requires: `run` is from rest_of_run().
  Span part_in(Span run, const KeyRange& range) const;

  struct Skipped {
    std::size_t end = 0;   // no earlier change is in the range; this one may or may not be
    std::size_t work = 0;  // in examined changes
  };
  // Skips leading changes whose keys are outside the range, hundreds at a time, with about
  // `work_most` at most. The first search sorts their keys for all later ones, also in copies of
  // this history, so only one thread may call this function.
  Skipped skip_outside(Span changes, const KeyRange& range, std::size_t work_most) const;

  class Excerpt;
  // Appends the changes to the excerpt. Takes constant time for every few hundred changes.
  void add_to(Excerpt& excerpt, Span changes) const;

  // Returns the number of changes between `revision` and its nearest_tree().
  std::size_t distance_to_tree(Revision revision) const;
  // Returns the tree with the fewest changes between its revision and `revision`: a kept one, or
  // `present`, which is that of newest(). Requires: compacted() <= revision <= newest().
  PastTree nearest_tree(Revision revision, const Tree& present) const;
  // Calls `visit` in order with the changes between two revisions whose keys are in the range. Most
  // keys outside the range are skipped by their prefix alone. Requires: `from` is the revision of
  // nearest_tree(to).
  template <typename Visit>
  void visit(Revision from, Revision to, const KeyRange& range, Visit visit) const;

 private:
  struct Kept {
    Change change;
    std::uint64_t prefix = 0;  // of the key
    std::uint64_t hash = 0;
    // So that compaction need not read the items.
    std::uint32_t size_bytes = 0;
    std::uint32_t undo_bytes = 0;
    std::uint32_t saved_bytes = 0;
  };
  // The changes since the last kept tree.
  struct Stretch {
    std::size_t changes = 0;
    std::uint64_t bytes = 0;

    void add(const Kept& kept) {
      ++changes;
      bytes += kept.size_bytes;
    }
    // Returns whether the next tree is due, in a history of at most `size_bytes`.
    bool is_full(std::uint64_t size_bytes) const;
  };
  // Consecutive changes, with their sums.
  struct Chunk {
    explicit Chunk(std::vector<Kept> all);
    // Returns the first position from `from` on whose key is in the range, or else kChunkSize. Adds
    // to `work`. Requires: the chunk is full.
    std::size_t find(std::size_t from, const KeyRange& range, std::size_t& work) const;

    std::vector<Kept> changes;
    // The positions in the order of their keys. Empty until find() needs them.
    mutable std::vector<std::uint8_t> by_key;
    std::uint64_t hash = 0;
    std::uint64_t size_bytes = 0;
    std::uint64_t undo_bytes = 0;
    std::uint64_t saved_bytes = 0;
  };
  struct Renewal {
    // The keys before the change with this serial, which is of this revision.
    Tree tree;
    std::size_t serial = 0;
    Revision revision;
  };
  static constexpr std::size_t kChunkSize = 256;

  // A place counts from the first change in memory, an index from the first that is not compacted.
  // Compacted changes stay in memory while past states are read from an older tree.
  const Kept& at_place(std::size_t place) const {
    const std::size_t chunk = place / kChunkSize;
    return (chunk < full_.size() ? full_[chunk]->changes : growing_)[place % kChunkSize];
  }
  const Kept& kept(std::size_t at) const { return at_place(dropped_ + at); }
  std::size_t place_after(Revision revision) const;
  // A serial counts from the first change that was ever appended.
  std::size_t serial_of(std::size_t at) const { return released_ + dropped_ + at; }
  void note_delete(const Change& change);
  void drop_through(Revision revision);
  // `changes` is a Kept or a Chunk.
  template <typename Changes>
  void drop(const Changes& changes, std::size_t count);
  bool first_chunk_is_unused() const;
  void release_start_of_chunk();
  void renew_tree_of(Revision revision);

  Revision compacted_;
  Revision newest_;
  // Full chunks of kChunkSize changes, shared between copies, and the chunk that is being filled.
  std::deque<std::shared_ptr<const Chunk>> full_;
  std::vector<Kept> growing_;
  std::size_t released_ = 0;  // changes that are no longer in memory
  std::size_t dropped_ = 0;   // compacted changes in memory
  std::size_t size_ = 0;
  std::uint64_t size_bytes_ = 0;
  std::uint64_t appended_bytes_ = 0;
  std::uint64_t undo_bytes_ = 0;
  std::uint64_t saved_bytes_ = 0;
  std::uint64_t digest_ = 0;

  // The serials of all runs except very short ones, ascending; and the size of the newest run.
  std::deque<Span> runs_;
  std::size_t run_size_ = 0;

  // Ascending. The first is of compacted() or an earlier revision, all others are of later ones.
  std::deque<PastTree> trees_;
  Stretch stretch_;
  Tree::Disposal unused_trees_;

  std::uint64_t outdated_bytes_ = 0;  // since the last renewal began
  std::optional<Renewal> renewal_;
};

// Changes that share their memory with the history, and stay valid when it is compacted. Any thread
// may read an excerpt. Reading it releases that memory piece by piece.
class History::Excerpt {
 public:
  bool empty() const { return next_ == pieces_.size(); }
  // Both require: !empty().
  const Change& front() const { return pieces_[next_].chunk->changes[pieces_[next_].begin].change; }
  void pop_front();

 private:
  friend class History;
  struct Piece {
    std::shared_ptr<const Chunk> chunk;
    std::size_t begin = 0;
    std::size_t end = 0;
  };

  std::vector<Piece> pieces_;
  std::size_t next_ = 0;
};

template <typename Visit>
void History::visit(Revision from, Revision to, const KeyRange& range, Visit visit) const {
  const std::uint64_t low = prefix_of(range.start);
  const std::uint64_t high = range.end ? prefix_of(*range.end) : UINT64_MAX;
  const auto may_match = [&](const Kept& each) {
    return each.prefix >= low && each.prefix <= high;
  };
  const std::size_t end = place_after(std::max(from, to));
  constexpr std::size_t kAhead = 16;
  for (std::size_t place = place_after(std::min(from, to)); place < end; ++place) {
    const Kept& later = at_place(std::min(place + kAhead, end - 1));
    if (may_match(later))
      (later.change.after ? later.change.after : later.change.before).prefetch();
    const Kept& each = at_place(place);
    if (may_match(each) && range.contains(each.change.key())) visit(each.change);
  }
}

// Returns the changes that the undos stand for, given the keys after the last of them. Returns
// nullopt if an undo deletes a key that does not exist.
std::optional<std::vector<Change>> changes_of(std::vector<Undo> undos, Tree tree);

}  // namespace anchor::kv
