#include "core/replica/reads/past_views.h"

#include <algorithm>
#include <utility>

#include "core/kv/types/work.h"

namespace anchor {
namespace {

constexpr std::size_t kViewsMost = 8;
constexpr Duration kKeptFor = 1s;
// A part of a view only counts its changes, which is this many times cheaper than sorting them.
constexpr std::uint64_t kSaving = 64;

bool was_cheap(const kv::RangeView& view, const ReplicaState& replica) {
  const std::uint64_t few = replica.options.work_per_step / kSaving / kv::Work::kPerReadItem;
  if (view.range().is_one_key()) return true;
  if (view.change_count() > few) return false;
  // The view has one change for each key, but all of them were sorted.
  const kv::History& history = replica.store.history();
  std::uint64_t sorted = 0;
  history.visit(history.nearest_tree(view.revision(), {}).revision, view.revision(), view.range(),
                [&](const kv::Change& /*change*/) { ++sorted; });
  return sorted <= few;
}

}  // namespace

std::size_t PastViews::find(const kv::KeyRange& range, kv::Revision at) const {
  const auto covers = [&](const Kept& each) {
    const kv::KeyRange& whole = each.view.range();
    return each.view.revision() == at && whole.start <= range.start &&
           (!whole.end || (range.end && *range.end <= *whole.end));
  };
  return static_cast<std::size_t>(std::ranges::find_if(kept_, covers) - kept_.begin());
}

std::uint64_t PastViews::work_of(const kv::Store& store, const kv::KeyRange& range,
                                 kv::Revision at) const {
  const std::uint64_t changes = store.changes_to_read(at);
  if (range.is_one_key()) return changes;
  return kv::Work::kPerReadItem * changes / (find(range, at) < kept_.size() ? kSaving : 1);
}

std::expected<kv::RangeView, kv::Compacted> PastViews::view(const ReplicaState& replica,
                                                            const kv::KeyRange& range,
                                                            kv::Revision at) {
  const kv::Store& store = replica.store;
  if (store.changes_to_read(at) == 0) return store.view(range, at);
  if (const std::size_t place = find(range, at); place < kept_.size()) {
    std::rotate(kept_.data() + place, kept_.data() + place + 1, kept_.data() + kept_.size());
  } else {
    kv::RangeView made = store.view(range, at).value();
    // Cheap views must not displace the others.
    if (was_cheap(made, replica)) return made;
    if (kept_.size() == kViewsMost) drop_oldest();
    kept_.push_back({std::move(made), {}});
  }
  kept_.back().until = replica.now + kKeptFor;
  return kept_.back().view.part(range);
}

void PastViews::drop_oldest() {
  unused_trees_.add(kept_.front().view.tree());
  kept_.erase(kept_.begin());
}

void PastViews::advance(Instant now) {
  constexpr int kNodesPerStep = 512;
  while (!kept_.empty() && kept_.front().until <= now) drop_oldest();
  for (int i = 0; i < kNodesPerStep && !unused_trees_.empty(); ++i) unused_trees_.release_next();
}

void PastViews::clear() {
  while (!kept_.empty()) drop_oldest();
}

std::optional<Instant> PastViews::deadline(Instant now) const {
  if (!unused_trees_.empty()) return now;
  return kept_.empty() ? std::nullopt : std::optional(kept_.front().until);
}

}  // namespace anchor
