#include "core/kv/history.h"

#include <algorithm>
#include <iterator>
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

// A tree is kept after this amount of changes, or after this part of the history's maximum size if
// that is less. More changes between trees would slow down reads of the past, which take one or two
// milliseconds for this amount. Fewer would use more memory, since every kept tree needs its own
// copies of the nodes above changed keys.
constexpr std::uint64_t kChangedAtMost = 4 << 20;
constexpr std::uint64_t kParts = 16;

// Includes a fixed cost, because small changes take time too.
std::uint64_t cost_of(const Change& change) {
  constexpr std::uint64_t kBeside = 512;
  return kBeside + change.size_bytes();
}

}  // namespace

std::uint64_t Change::size_bytes() const {
  std::uint64_t size = kChangeBytes;
  for (const ItemRef& item : {std::cref(before), std::cref(after)}) {
    if (item) size += item->key().size() + item->value().size();
  }
  return size;
}

const History::Kept& History::at_place(std::size_t place) const {
  const std::size_t chunk = place / kChunkSize;
  return chunk < full_.size() ? (*full_[chunk])[place % kChunkSize] : growing_[place % kChunkSize];
}

void History::append(Change change) {
  ANCHOR_ASSERT(change.before || change.after);
  ANCHOR_ASSERT(change.revision == newest_.next() || (size_ > 0 && change.revision == newest_));
  newest_ = change.revision;
  Kept kept{.change = std::move(change)};
  kept.prefix = prefix_of(kept.change.key());
  kept.hash =
      hash_of_change(newest_, hash_or_zero(kept.change.before), hash_or_zero(kept.change.after));
  kept.size_bytes = kept.change.size_bytes();
  ++size_;
  size_bytes_ += kept.size_bytes;
  changed_bytes_ += cost_of(kept.change);
  digest_ += kept.hash;
  growing_.push_back(std::move(kept));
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
  let_go();
}

void History::drop_first() {
  const Kept& first = kept(0);
  size_bytes_ -= first.size_bytes;
  digest_ -= first.hash;
  --size_;
  ++dropped_;
}

// Drops the trees and changes from which no readable past state is computed.
void History::let_go() {
  while (trees_.size() > 1 && trees_[1].revision <= compacted_) trees_.pop_front();
  while (!full_.empty() && full_.front()->back().change.revision <= trees_.front().revision) {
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

// Keeps the tree if enough has changed since the last one. The size of a single revision does not
// matter: earlier states are read from the previous tree, and this state and later ones from this
// tree.
void History::keep_tree(Revision revision, const Tree& tree, std::uint64_t size_bytes) {
  if (changed_bytes_ < std::min(kChangedAtMost, size_bytes / kParts)) return;
  trees_.push_back({revision, tree});
  changed_bytes_ = 0;
}

const PastTree& History::tree_before(Revision revision) const {
  ANCHOR_ASSERT(revision >= compacted_);
  return *std::prev(std::ranges::upper_bound(trees_, revision, {}, &PastTree::revision));
}

bool History::find_trees(Tree tree, std::uint64_t size_bytes) {
  for (std::size_t at = size_; at > 0; --at) {
    const Change& change = kept(at - 1).change;
    if (!equal(set(tree, change.key(), change.before), change.after)) return false;
  }
  trees_.assign(1, {compacted_, tree});
  changed_bytes_ = 0;
  for (std::size_t at = 0; at < size_; ++at) {
    const Change& change = kept(at).change;
    set(tree, change.key(), change.after);
    changed_bytes_ += cost_of(change);
    const bool last = at + 1 == size_ || kept(at + 1).change.revision != change.revision;
    if (last) keep_tree(change.revision, tree, size_bytes);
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
