#include "core/replica/requests/unapplied_work.h"

#include <algorithm>
#include <variant>

namespace anchor {

void UnappliedWork::begin(raft::Index inherited, raft::Index applied) {
  *this = UnappliedWork(limit_);
  inherited_ = inherited;
  applied_ = applied;
}

void UnappliedWork::appended(raft::Index index, Lane lane, const kv::Cost& cost,
                             std::uint64_t size_bytes, Instant now) {
  constexpr std::uint64_t kLargeSavingBytes = 16 << 10;
  const Amounts added{lane == Lane::kLong ? 0 : cost.work, size_bytes, cost.copied_bytes, cost.puts,
                      cost.saved_bytes > kLargeSavingBytes ? 1U : 0U};
  entries_.push_back({index, added});
  sum_.short_work += added.short_work;
  sum_.size_bytes += added.size_bytes;
  sum_.copied_bytes += added.copied_bytes;
  sum_.puts += added.puts;
  sum_.large_values += added.large_values;
  if (lane != Lane::kLong) return;
  long_index_ = index;
  long_appended_ = now;
}

void UnappliedWork::applied(raft::Index index, Instant now) {
  if (applied_ < long_index_) long_applied_ = now;
  applied_ = index;
  for (; !entries_.empty() && entries_.front().index <= index; entries_.pop_front()) {
    const Amounts& done = entries_.front().amounts;
    sum_.short_work -= done.short_work;
    sum_.size_bytes -= done.size_bytes;
    sum_.copied_bytes -= done.copied_bytes;
    sum_.puts -= done.puts;
    sum_.large_values -= done.large_values;
  }
}

// A slower follower would fall behind without limit, and the reads of its clients with it. The wait
// for it is limited, so that one follower cannot stop long commands.
bool UnappliedWork::admits_long(const raft::Raft& raft) const {
  if (applied_ < std::max(long_index_, inherited_)) return false;
  const Instant now = raft.state().now;
  const Duration timeout = raft.state().timeout;
  if (now >= long_applied_ + (long_applied_ - long_appended_) + timeout) return true;
  return std::ranges::none_of(std::get<raft::Leader>(raft.role()).followers, [&](const auto& each) {
    return each.second.health.applies_late && now - each.second.last_heard < timeout;
  });
}

kv::Cost UnappliedWork::afterwards(kv::Cost cost) const {
  const std::uint64_t grown =
      std::min<std::uint64_t>(sum_.size_bytes, cost.kept_values * kv::kLargeValueBytes);
  cost.copied_bytes += grown;
  cost.work += grown / kv::Work::kCopiedBytes + cost.scans * sum_.puts;
  // A comparison of a range may expand all unapplied values, whose work counts their plain size.
  const std::uint64_t expanded = (sum_.large_values > 0 ? kv::kLargeValueBytes : 0) +
                                 (cost.scans > 0 ? sum_.short_work * kv::Work::kCopiedBytes : 0);
  cost.work += cost.ordered_values * (expanded / kv::Work::kExpandedBytes);
  // The applied state may be far behind, so only a few such commands are admitted.
  if (applied_ < inherited_) cost.work += limit_ / 8;
  return cost;
}

}  // namespace anchor
