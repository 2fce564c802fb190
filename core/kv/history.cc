#include "core/kv/history.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "core/base/assert.h"
#include "core/base/random.h"
#include "core/kv/limits.h"

namespace anchor::kv {
namespace {

std::uint64_t hash_of_change(Revision revision, std::uint64_t before, std::uint64_t after) {
  return mix64(mix64(mix64(revision.value()) ^ before) ^ after);
}

std::uint64_t hash_or_zero(const ItemRef& item) {
  return item ? item->hash() : 0;
}

// Stores the item, or erases the key if the item is null. Returns the key's previous item.
ItemRef set(Tree& tree, std::string_view key, const ItemRef& item) {
  return item ? tree.put(item) : tree.erase(key);
}

}  // namespace

// Fewer changes between trees would use more memory, since every kept tree needs its own copies of
// the nodes above changed keys. More would slow down reads of the past. The limit on bytes bounds
// the compacted changes that stay in memory.
bool History::Stretch::is_full(std::uint64_t size_bytes) const {
  constexpr std::size_t kMostChanges = 32 << 10;
  constexpr std::uint64_t kMostBytes = 64 << 20;
  return changes >= kMostChanges || bytes >= std::min(kMostBytes, size_bytes / 8);
}

Undo Undo::of(const Change& change) {
  return {change.revision, change.before ? change.before : Item::create(change.key(), {}, {})};
}

std::optional<std::vector<Change>> changes_of(std::vector<Undo> undos, Tree tree) {
  std::vector<Change> changes(undos.size());
  for (; !undos.empty(); undos.pop_back()) {
    const Undo& undo = undos.back();
    Change& change = changes[undos.size() - 1];
    change.revision = undo.revision;
    if (!undo.creates()) change.before = undo.item;
    change.after = set(tree, undo.item->key(), change.before);
    if (!change.before && !change.after) return std::nullopt;
  }
  return changes;
}

std::uint64_t Change::size_bytes() const {
  std::uint64_t size = kChangeBytes;
  for (const ItemRef& item : {std::cref(before), std::cref(after)}) {
    if (item) size += item->key().size() + item->value().size();
  }
  return size;
}

void History::append(Change change) {
  ANCHOR_ASSERT(change.before || change.after);
  ANCHOR_ASSERT(change.revision == newest_.next() || (size_ > 0 && change.revision == newest_));
  newest_ = change.revision;
  Kept kept{.change = std::move(change)};
  kept.prefix = prefix_of(kept.change.key());
  kept.hash =
      hash_of_change(newest_, hash_or_zero(kept.change.before), hash_or_zero(kept.change.after));
  kept.size_bytes = static_cast<std::uint32_t>(kept.change.size_bytes());
  const ItemRef& before = kept.change.before;
  kept.undo_bytes =
      static_cast<std::uint32_t>(kept.change.key().size() + (before ? before->value().size() : 0));
  ++size_;
  size_bytes_ += kept.size_bytes;
  undo_bytes_ += kept.undo_bytes;
  stretch_.add(kept);
  digest_ += kept.hash;
  growing_.push_back(std::move(kept));
  // A change copies at most the nodes on one path.
  constexpr std::size_t kPathNodes = 8;
  release(kPathNodes);
  if (growing_.size() < kChunkSize) return;
  full_.push_back(std::make_shared<const Chunk>(std::exchange(growing_, {})));
  growing_.reserve(kChunkSize);
}

void History::compact(std::uint64_t revisions, std::uint64_t size_bytes, bool keeps_newest) {
  while (size_ > 0 && (newest_ - compacted_ > revisions || size_bytes_ > size_bytes)) {
    const Revision oldest = kept(0).change.revision;
    if (keeps_newest && oldest == newest_) break;
    while (size_ > 0 && kept(0).change.revision == oldest) drop_first();
    compacted_ = oldest;
  }
  for (; trees_.size() > 1 && trees_[1].revision <= compacted_; trees_.pop_front()) {
    unused_trees_.add(std::move(trees_.front().tree));
  }
}

void History::drop_first() {
  const Kept& first = kept(0);
  size_bytes_ -= first.size_bytes;
  undo_bytes_ -= first.undo_bytes;
  digest_ -= first.hash;
  --size_;
  ++dropped_;
}

bool History::first_chunk_is_unused() const {
  return !full_.empty() && full_.front()->back().change.revision <= trees_.front().revision;
}

void History::release(std::size_t effort) {
  constexpr std::size_t kChunkEffort = 32;
  std::size_t spent = 0;
  for (; spent < effort && !unused_trees_.empty(); ++spent) unused_trees_.release_next();
  for (; spent < effort && first_chunk_is_unused(); spent += kChunkEffort) {
    // Otherwise releasing the items would wait for one cache miss after another.
    for (const Kept& each : *full_.front()) {
      each.change.before.prefetch();
      each.change.after.prefetch();
    }
    full_.pop_front();
    dropped_ -= kChunkSize;
  }
}

std::size_t History::place_after(Revision revision) const {
  std::size_t low = 0;
  std::size_t count = held();
  while (count > 0) {
    const std::size_t half = count / 2;
    if (at_place(low + half).change.revision <= revision) {
      low += half + 1;
      count -= half + 1;
    } else {
      count = half;
    }
  }
  return low;
}

std::size_t History::first_after(Revision revision) const {
  return std::max(place_after(revision), dropped_) - dropped_;
}

// --- Past trees ---------------------------------------------------------------------------------

// The size of a single revision does not matter: earlier states can be read from the previous tree,
// and this state and later ones from this tree.
void History::end_revision(const Tree& tree, std::uint64_t size_bytes) {
  if (!stretch_.is_full(size_bytes)) return;
  trees_.push_back({newest_, tree});
  stretch_ = {};
}

PastTree History::nearest_tree(Revision revision, const Tree& present) const {
  ANCHOR_ASSERT(revision >= compacted_ && revision <= newest_);
  const auto next = std::ranges::upper_bound(trees_, revision, {}, &PastTree::revision);
  const PastTree& earlier = *std::prev(next);
  const PastTree later = next == trees_.end() ? PastTree{newest_, present} : *next;
  const std::size_t place = place_after(revision);
  return place - place_after(earlier.revision) <= place_after(later.revision) - place ? earlier
                                                                                      : later;
}

bool History::find_trees(Tree tree, std::uint64_t size_bytes) {
  trees_.assign(1, {compacted_, Tree()});
  stretch_ = {};
  for (std::size_t at = 0; at < size_; ++at) {
    stretch_.add(kept(at));
    const Revision revision = kept(at).change.revision;
    const bool last = at + 1 == size_ || kept(at + 1).change.revision != revision;
    if (!last || !stretch_.is_full(size_bytes)) continue;
    trees_.push_back({revision, Tree()});
    stretch_ = {};
  }
  std::size_t at = size_;
  for (PastTree& past : std::views::reverse(trees_)) {
    for (; at > 0 && kept(at - 1).change.revision > past.revision; --at) {
      const Change& change = kept(at - 1).change;
      if (!equal(set(tree, change.key(), change.before), change.after)) return false;
    }
    past.tree = tree;
  }
  return true;
}

std::uint64_t History::recomputed_digest() const {
  std::uint64_t digest = 0;
  for (std::size_t at = 0; at < size_; ++at) {
    const Change& change = kept(at).change;
    prefetch_after(at);
    // The item after a change is also the item before the next one, or it is in the store's tree.
    // It is hashed again there.
    digest += hash_of_change(change.revision, change.before ? hash_item(*change.before) : 0,
                             hash_or_zero(change.after));
  }
  return digest;
}

}  // namespace anchor::kv
