#include "core/kv/keys/usage.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace anchor::kv {
namespace {

bool uses_more(const PrefixUsage& a, const PrefixUsage& b) {
  const std::uint64_t of_a = a.bytes + a.history_bytes;
  const std::uint64_t of_b = b.bytes + b.history_bytes;
  return of_a != of_b ? of_a > of_b : a.prefix < b.prefix;
}

// Sums up keys that arrive in ascending order.
class FolderWalk {
 public:
  explicit FolderWalk(const UsageQuery& query) : query_(query), open_{{.prefix = query.prefix}} {}

  // Returns the innermost folder of the key.
  PrefixUsage& enter(std::string_view key) {
    while (!key.starts_with(open_.back().prefix)) close();
    while (open_.size() <= query_.depth) {
      const std::size_t end = key.find(query_.separator, open_.back().prefix.size() + 1);
      if (end == std::string_view::npos) break;
      open_.push_back({.prefix = std::string(key.substr(0, end + 1)), .depth = open_.size()});
    }
    return open_.back();
  }

  Usage finish(Revision revision) {
    while (open_.size() > 1) close();
    std::ranges::sort(largest_, uses_more);
    return {revision, open_.front(), std::move(largest_), omitted_};
  }

 private:
  void close() {
    const PrefixUsage& closed = largest_.emplace_back(std::move(open_.back()));
    open_.pop_back();
    open_.back().keys += closed.keys;
    open_.back().bytes += closed.bytes;
    open_.back().saved_bytes += closed.saved_bytes;
    open_.back().changes += closed.changes;
    open_.back().history_bytes += closed.history_bytes;
    std::ranges::push_heap(largest_, uses_more);
    if (largest_.size() <= query_.limit) return;
    std::ranges::pop_heap(largest_, uses_more);
    largest_.pop_back();
    ++omitted_;
  }

  const UsageQuery& query_;
  std::vector<PrefixUsage> open_;     // the folders of the last key, outermost first
  std::vector<PrefixUsage> largest_;  // a heap with the smallest on top
  std::uint64_t omitted_ = 0;
};

}  // namespace

Usage usage_of(const Tree& tree, const History& history, const UsageQuery& query) {
  std::vector<const Change*> changes;
  for (std::size_t at = 0; at < history.size(); ++at) {
    if (history[at].key().starts_with(query.prefix)) changes.push_back(&history[at]);
  }
  std::ranges::stable_sort(changes, {}, &Change::key);

  FolderWalk walk(query);
  auto change = changes.begin();
  for (Tree::Cursor at = tree.lower_bound(query.prefix);; at.next()) {
    const bool ended = !at.valid() || !at.item()->key().starts_with(query.prefix);
    for (; change != changes.end() && (ended || (*change)->key() < at.item()->key()); ++change) {
      PrefixUsage& folder = walk.enter((*change)->key());
      ++folder.changes;
      folder.history_bytes += (*change)->size_bytes();
    }
    if (ended) return walk.finish(history.newest());
    PrefixUsage& folder = walk.enter(at.item()->key());
    ++folder.keys;
    folder.bytes += item_bytes(*at.item());
    folder.saved_bytes += at.item()->saved_bytes();
  }
}

}  // namespace anchor::kv
