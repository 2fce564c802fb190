#include "core/raft/types/log.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace anchor::raft {

Log::Log(LogOutline released, std::vector<Entry> entries)
    : LogOutline(std::move(released)), released_index_(last().index) {
  for (Entry& entry : entries) append(std::move(entry));
  durable_index_ = last().index;
  unwritten_from_ = durable_index_.next();
}

const Entry& Log::at(Index index) const {
  ANCHOR_ASSERT(index > released_index_ && index - released_index_ <= entries_.size());
  return entries_[index - released_index_ - 1];
}

Index Log::last_fitting(Index from, std::uint64_t max_bytes) const {
  ANCHOR_ASSERT(from > base().index && from <= last().index);
  return std::max(from, reach_forward(from.previous(), max_bytes));
}

std::vector<Entry> Log::from(Index from, std::uint64_t max_bytes) const {
  const Index end = last_fitting(from, max_bytes);
  std::vector<Entry> taken;
  taken.reserve(end.next() - from);
  for (Index index = from; index <= end; ++index) taken.push_back(at(index));
  return taken;
}

void Log::append(Entry entry) {
  extend(entry);
  entries_.push_back(std::move(entry));
}

void Log::truncate_from(Index from) {
  ANCHOR_ASSERT(from > released_index_ && from <= last().index);
  const Index end = from.previous();
  entries_.resize(end - released_index_);
  drop_after(end);

  durable_index_ = std::min(durable_index_, end);
  for (Write& write : writes_) write.last = std::min(write.last, end);
  if (from < unwritten_from_) {
    unwritten_from_ = from;
    unwritten_truncation_ = std::min(unwritten_truncation_.value_or(from), from);
  }
}

void Log::release(Index applied, std::uint64_t tail_bytes) {
  const Index most = std::min(applied, durable_index_);
  Index index = released_index_;
  while (index < most && bytes_between(index.next(), durable_index_) >= tail_bytes) ++index;
  release_up_to(index);
}

void Log::release_up_to(Index index) {
  for (; released_index_ < index; ++released_index_) entries_.pop_front();
}

void Log::compact(Index index) {
  drop_up_to(index);
  release_up_to(index);
  durable_index_ = std::max(durable_index_, index);
  // A snapshot may arrive in the same step as its last entries. Those are then never written, so
  // the stored ones must go, or the next entry would leave a gap.
  unwritten_reset_ |= unwritten_from_ <= index;
  unwritten_from_ = std::max(unwritten_from_, index.next());
  unwritten_compaction_ = index;
}

void Log::restart_after(LogPosition position, Configured configuration) {
  ANCHOR_ASSERT(position.index > base().index);
  // The truncation also applies to entries in batches that are still being written.
  unwritten_truncation_ =
      std::min(unwritten_truncation_.value_or(position.index.next()), position.index.next());
  unwritten_compaction_ = position.index;
  unwritten_reset_ = true;
  for (Write& write : writes_) write.last = std::min(write.last, position.index);
  entries_.clear();
  static_cast<LogOutline&>(*this) = LogOutline(position, std::move(configuration));
  released_index_ = durable_index_ = position.index;
  unwritten_from_ = position.index.next();
}

void Log::write_again() {
  ANCHOR_ASSERT(released_index_ == base().index);
  unwritten_from_ = base().index.next();
  unwritten_compaction_ = base().index;
}

bool Log::take_unwritten(PersistBatch& batch) {
  const Index end = last().index;
  if (unwritten_from_ > end && !unwritten_truncation_ && !unwritten_compaction_) return false;
  batch.truncate_from = std::exchange(unwritten_truncation_, std::nullopt);
  batch.compact_to = std::exchange(unwritten_compaction_, std::nullopt);
  batch.resets_log = std::exchange(unwritten_reset_, false);
  if (unwritten_from_ <= end) batch.entries.reserve(end.next() - unwritten_from_);
  for (Index index = unwritten_from_; index <= end; ++index) batch.entries.push_back(at(index));
  unwritten_from_ = end.next();
  writes_.push_back({batch.id, end});
  return true;
}

void Log::persisted(WriteId id) {
  while (!writes_.empty() && writes_.front().id <= id) {
    durable_index_ = std::max(durable_index_, writes_.front().last);
    writes_.pop_front();
  }
}

WriteId Log::write_of(Index index, WriteId next) const {
  ANCHOR_ASSERT(index <= last().index);
  if (index <= durable_index_) return {};
  const auto covers = [&](const Write& write) { return write.last >= index; };
  const auto found = std::ranges::find_if(writes_, covers);
  return found != writes_.end() ? found->id : next;
}

}  // namespace anchor::raft
