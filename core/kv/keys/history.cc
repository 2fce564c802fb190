#include "core/kv/keys/history.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <ranges>
#include <utility>

#include "core/base/assert.h"
#include "core/base/random.h"
#include "core/kv/types/limits.h"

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

History::Chunk::Chunk(std::vector<Kept> all) : changes(std::move(all)) {
  for (const Kept& each : changes) {
    hash += each.hash;
    size_bytes += each.size_bytes;
    undo_bytes += each.undo_bytes;
    saved_bytes += each.saved_bytes;
  }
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
    if (item) size += item->key().size() + item->value_size();
  }
  return size;
}

void History::append(Change change) {
  ANCHOR_ASSERT(change.before || change.after);
  ANCHOR_ASSERT(change.revision == newest_.next() || (size_ > 0 && change.revision == newest_));
  if (!change.after) note_delete(change);
  newest_ = change.revision;
  Kept kept{.change = std::move(change)};
  kept.prefix = prefix_of(kept.change.key());
  kept.hash =
      hash_of_change(newest_, hash_or_zero(kept.change.before), hash_or_zero(kept.change.after));
  kept.size_bytes = static_cast<std::uint32_t>(kept.change.size_bytes());
  const ItemRef& before = kept.change.before;
  kept.undo_bytes =
      static_cast<std::uint32_t>(kept.change.key().size() + (before ? before->value_size() : 0));
  kept.saved_bytes = static_cast<std::uint32_t>(before ? before->saved_bytes() : 0);
  ++size_;
  size_bytes_ += kept.size_bytes;
  appended_bytes_ += kept.size_bytes;
  undo_bytes_ += kept.undo_bytes;
  saved_bytes_ += kept.saved_bytes;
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
    Revision last = kept(0).change.revision;
    if (keeps_newest && last == newest_) break;
    // The limit on revisions may drop many together.
    const std::uint64_t staying = std::max<std::uint64_t>(revisions, 1);
    if (newest_ - last > staying) last = Revision(newest_.value() - staying);
    drop_through(last);
    compacted_ = last;
  }
  while (!runs_.empty() && runs_.front().end <= serial_of(0)) runs_.pop_front();
  const Revision oldest_tree = trees_.front().revision;
  for (; trees_.size() > 1 && trees_[1].revision <= compacted_; trees_.pop_front()) {
    unused_trees_.add(std::move(trees_.front().tree));
  }
  // Otherwise up to a chunk of large values would stay in memory until more changes fill it.
  const Revision unused = trees_.front().revision;
  if (unused != newest_ && unused == oldest_tree) return;
  if (unused != oldest_tree) release_start_of_chunk();
  for (Kept& each : std::views::reverse(growing_)) {
    if (!each.change.before && !each.change.after) break;
    if (each.change.revision <= unused) each.change = {each.change.revision, {}, {}};
  }
}

// Copies of the history share a full chunk, so it is replaced. That pays only for large values.
void History::release_start_of_chunk() {
  constexpr std::uint64_t kLargeChunkBytes = 64 << 10;
  const std::size_t first = place_after(trees_.front().revision);
  const std::size_t chunk = first / kChunkSize;
  if (chunk >= full_.size() || full_[chunk]->size_bytes < kLargeChunkBytes) return;
  std::vector<Kept> changes = full_[chunk]->changes;
  for (std::size_t at = 0; at < first % kChunkSize; ++at)
    changes[at].change = {changes[at].change.revision, {}, {}};
  full_[chunk] = std::make_shared<const Chunk>(std::move(changes));
}

void History::visit_held(const std::function<void(const Item&)>& visit) const {
  for (std::size_t place = 0; place < held(); ++place) {
    const Change& change = at_place(place).change;
    if (change.before) visit(*change.before);
    if (change.after) visit(*change.after);
  }
  for (const PastTree& past : trees_) {
    for (Tree::Cursor at = past.tree.begin(); at.valid(); at.next()) visit(*at.item());
  }
}

template <typename Changes>
void History::drop(const Changes& changes, std::size_t count) {
  size_bytes_ -= changes.size_bytes;
  undo_bytes_ -= changes.undo_bytes;
  saved_bytes_ -= changes.saved_bytes;
  digest_ -= changes.hash;
  size_ -= count;
  dropped_ += count;
}

void History::drop_through(Revision revision) {
  while (size_ > 0 && kept(0).change.revision <= revision) {
    const bool begins_chunk = dropped_ % kChunkSize == 0 && size_ >= kChunkSize;
    if (begins_chunk && kept(kChunkSize - 1).change.revision <= revision) {
      drop(*full_[dropped_ / kChunkSize], kChunkSize);
    } else {
      drop(kept(0), 1);
    }
  }
}

void History::discard() {
  compact(0, 0);
  if (renewal_) unused_trees_.add(std::exchange(renewal_, std::nullopt)->tree);
  for (PastTree& past : trees_) unused_trees_.add(std::move(past.tree));
  trees_.assign(1, {newest_, Tree()});
}

bool History::first_chunk_is_unused() const {
  return !full_.empty() && full_.front()->changes.back().change.revision <= trees_.front().revision;
}

void History::release(std::size_t effort) {
  constexpr std::size_t kChunkEffort = 32;
  std::size_t spent = 0;
  for (; spent < effort && !unused_trees_.empty(); ++spent) unused_trees_.release_next();
  while (spent < effort && first_chunk_is_unused()) {
    // A chunk that a copy of this history shares is not freed here.
    if (full_.front().use_count() == 1) {
      spent += kChunkEffort;
      // Otherwise releasing the items would wait for one cache miss after another.
      for (const Kept& each : full_.front()->changes) {
        each.change.before.prefetch();
        each.change.after.prefetch();
      }
    }
    full_.pop_front();
    dropped_ -= kChunkSize;
    released_ += kChunkSize;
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

// --- Searching by key ---------------------------------------------------------------------------

std::size_t History::Chunk::find(std::size_t from, const KeyRange& range, std::size_t& work) const {
  static_assert(kChunkSize - 1 <= UINT8_MAX);
  if (by_key.empty()) {
    std::array<std::string_view, kChunkSize> keys;
    by_key.reserve(kChunkSize);
    for (std::size_t at = 0; at < kChunkSize; ++at) {
      const Change& change = changes[at].change;
      // A compacted change may have released its items.
      if (!change.before && !change.after) continue;
      keys[at] = change.key();
      by_key.push_back(static_cast<std::uint8_t>(at));
    }
    std::ranges::sort(by_key, {}, [&](std::uint8_t at) { return keys[at]; });
    work += 2 * kChunkSize;
  }
  constexpr std::size_t kSearchWork = 8;
  const auto first_from = [&](std::string_view key) {
    work += kSearchWork;
    return std::ranges::partition_point(
        by_key, [&](std::uint8_t at) { return changes[at].change.key() < key; });
  };
  std::size_t first = kChunkSize;
  auto next = first_from(range.start);
  if (next == by_key.end() || !range.contains(changes[*next].change.key())) return first;
  for (const auto end = range.end ? first_from(*range.end) : by_key.end(); next != end; ++next) {
    if (*next >= from) first = std::min<std::size_t>(first, *next);
  }
  return first;
}

History::Skipped History::skip_outside(Span changes, const KeyRange& range,
                                       std::size_t work_most) const {
  // Fewer changes are not worth sorting a chunk.
  constexpr std::size_t kFewChanges = kChunkSize / 4;
  std::size_t at = changes.begin;
  std::size_t work = 0;
  while (at + kFewChanges <= changes.end && work < work_most) {
    const std::size_t chunk = (dropped_ + at) / kChunkSize;
    const std::size_t from = (dropped_ + at) % kChunkSize;
    if (chunk >= full_.size()) break;
    const std::size_t found = full_[chunk]->find(from, range, work);
    at += found - from;
    if (found < kChunkSize) break;
  }
  return {std::min(at, changes.end), work};
}

// --- Large revisions ----------------------------------------------------------------------------

// Call before the change is appended.
void History::note_delete(const Change& change) {
  constexpr std::size_t kLeastRun = 3;
  const Change* last = change.revision == newest_ ? &kept(size_ - 1).change : nullptr;
  const bool continues = last != nullptr && !last->after && last->key() < change.key();
  run_size_ = continues ? run_size_ + 1 : 1;
  const std::size_t end = serial_of(size_) + 1;
  if (run_size_ == kLeastRun) runs_.push_back({end - run_size_, end});
  if (run_size_ > kLeastRun) runs_.back().end = end;
}

History::Span History::rest_of_run(std::size_t at) const {
  if (kept(at).change.after) return {at, at + 1};
  const std::size_t serial = serial_of(at);
  const auto run = std::ranges::upper_bound(runs_, serial, {}, &Span::end);
  const bool within = run != runs_.end() && run->begin <= serial;
  return {at, at + (within ? run->end - serial : 1)};
}

History::Span History::part_in(Span run, const KeyRange& range) const {
  const auto first_from = [&](std::string_view key) {
    std::size_t low = run.begin;
    for (std::size_t high = run.end; low < high;) {
      const std::size_t middle = low + (high - low) / 2;
      if (kept(middle).change.key() < key) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  };
  run.begin = first_from(range.start);
  if (range.end) run.end = first_from(*range.end);
  return run;
}

void History::add_to(Excerpt& excerpt, Span changes) const {
  const std::size_t end = dropped_ + changes.end;
  for (std::size_t place = dropped_ + changes.begin; place < end;) {
    const std::size_t chunk = place / kChunkSize;
    const std::size_t first = place % kChunkSize;
    const std::size_t count = std::min(kChunkSize - first, end - place);
    if (chunk < full_.size()) {
      excerpt.pieces_.push_back({full_[chunk], first, first + count});
    } else {
      std::vector<Kept> copy(growing_.data() + first, growing_.data() + first + count);
      excerpt.pieces_.push_back({std::make_shared<const Chunk>(std::move(copy)), 0, count});
    }
    place += count;
  }
}

void History::Excerpt::pop_front() {
  constexpr std::size_t kAhead = 4;
  Piece& piece = pieces_[next_];
  if (piece.begin + kAhead < piece.end) {
    piece.chunk->changes[piece.begin + kAhead].change.before.prefetch();
  }
  if (++piece.begin < piece.end) return;
  piece.chunk.reset();
  ++next_;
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

std::size_t History::distance_to_tree(Revision revision) const {
  const auto [low, high] =
      std::minmax({place_after(revision), place_after(nearest_tree(revision, Tree()).revision)});
  return high - low;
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

void History::begin_renewal(const Tree& present) {
  if (renewal_ || std::exchange(outdated_bytes_, 0) == 0) return;
  renewal_ = {present, serial_of(size_), newest_.next()};
}

void History::renew_next() {
  const std::size_t first = place_after(trees_.front().revision);
  if (renewal_->serial <= released_ + first) {
    // Otherwise compaction has overtaken the renewal, and all remaining trees are new.
    if (renewal_->serial == released_ + first) renew_tree_of(trees_.front().revision);
    unused_trees_.add(std::exchange(renewal_, std::nullopt)->tree);
    return;
  }
  std::size_t place = renewal_->serial - released_;
  const std::size_t chunk = (place - 1) / kChunkSize;
  // Copies of the history share the full chunks.
  std::vector<Kept> changes = chunk < full_.size() ? full_[chunk]->changes : growing_;
  for (; place > std::max(first, chunk * kChunkSize); --place) {
    Change& change = changes[(place - 1) % kChunkSize].change;
    if (std::exchange(renewal_->revision, change.revision) != change.revision)
      renew_tree_of(change.revision);
    change.after = set(renewal_->tree, change.key(), change.before);
  }
  renewal_->serial = released_ + place;
  if (chunk < full_.size()) {
    full_[chunk] = std::make_shared<const Chunk>(std::move(changes));
  } else {
    growing_ = std::move(changes);
  }
}

void History::renew_tree_of(Revision revision) {
  for (PastTree& past : std::ranges::equal_range(trees_, revision, {}, &PastTree::revision))
    unused_trees_.add(std::exchange(past.tree, renewal_->tree));
}

std::uint64_t History::recomputed_digest() const {
  std::uint64_t digest = 0;
  for (std::size_t first = 0; first < size_; first += kHashLanes) {
    const std::size_t count = std::min(kHashLanes, size_ - first);
    // The item after a change is also the item before the next one, or it is in the store's tree.
    // It is hashed again there.
    ItemGroup before{};
    for (std::size_t i = 0; i < count; ++i) {
      prefetch_after(first + i);
      before[i] = kept(first + i).change.before.get();
    }
    const Hashes hashes = hash_items(before);
    for (std::size_t i = 0; i < count; ++i) {
      const Change& change = kept(first + i).change;
      digest += hash_of_change(change.revision, hashes[i], hash_or_zero(change.after));
    }
  }
  return digest;
}

}  // namespace anchor::kv
