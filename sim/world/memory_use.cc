#include "sim/world/memory_use.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "sim/world/violation.h"

namespace anchor::sim {

std::uint64_t held_bytes(const kv::Store& store) {
  std::vector<const kv::Item*> items;
  for (auto at = store.tree().begin(); at.valid(); at.next()) items.push_back(at.item().get());
  store.history().visit_held([&](const kv::Item& item) { items.push_back(&item); });
  std::ranges::sort(items);
  items.erase(std::ranges::unique(items).begin(), items.end());
  std::uint64_t bytes = 0;
  for (const kv::Item* item : items) bytes += kv::item_bytes(*item) - item->saved_bytes();
  return bytes;
}

bool MemoryUse::follow(const kv::Store& store, std::uint64_t limit_bytes, Instant now) {
  constexpr Duration kLongestWaste = 5s;
  const std::uint64_t held = held_bytes(store);
  const std::uint64_t percent = 100 * held / limit_bytes;
  const MemoryRoom room = percent >= kShortMemoryPercent   ? MemoryRoom::kShort
                          : percent >= kTightMemoryPercent ? MemoryRoom::kTight
                                                           : MemoryRoom::kAmple;
  if (room != MemoryRoom::kShort || store.snapshot_bytes() > limit_bytes / 2) {
    wasted_since_.reset();
  } else if (!wasted_since_) {
    wasted_since_ = now;
  } else if (now - *wasted_since_ > kLongestWaste) {
    violated(ExitCode::kLiveness, "memory-is-freed",
             "a server stays short of memory: it holds " + grouped(held) +
                 " bytes for a state of " + grouped(store.snapshot_bytes()));
  }
  return std::exchange(room_, room) != room;
}

}  // namespace anchor::sim
