#include "core/replica/locks/lock_searches.h"

#include <utility>

namespace anchor {

void LockSearches::add(std::uint64_t id, const std::string& prefix, kv::Revision least,
                       const Sender& sender) {
  searches_.emplace(
      id, Search{kv::KeyRange::of_prefix(prefix), prefix.size() + kDigits, least, sender, {id}});
  turns_.push(sender, 1, id);
}

std::optional<LockSearches::Found> LockSearches::advance(const kv::Store& store, kv::Work& work) {
  while (!turns_.empty() && !work.exhausted()) {
    const auto next = searches_.find(turns_.pop());
    if (next == searches_.end()) continue;
    auto& [id, search] = *next;
    if (search.read_slice(store, work)) return std::move(searches_.extract(next).mapped().found);
    turns_.push(search.sender, 1, id);
  }
  return std::nullopt;
}

// A key without a lease is skipped: a client has written it, and it would block the queue forever.
bool LockSearches::Search::read_slice(const kv::Store& store, kv::Work& work) {
  constexpr std::size_t kSliceKeys = 1024;
  const kv::RangeView view = store.view(rest);
  kv::RangeView::Reader reader(view);
  for (std::size_t count = 0; count < kSliceKeys && !work.exhausted() && reader.peek(); ++count) {
    const kv::Item& item = *reader.next();
    work.spend(1);
    const kv::Revision token = item.create_revision();
    if (item.key().size() != key_bytes || item.lease() == kv::LeaseId() || token < least) continue;
    if (found.token != kv::Revision() && found.token < token) continue;
    found.token = token;
    found.key = item.key();
  }
  work.spend(kv::Work::kPerElement);
  if (!reader.peek()) return true;
  rest.start = reader.peek()->key();
  return false;
}

}  // namespace anchor
