#pragma once

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "core/base/time.h"
#include "core/kv/types/kv_types.h"
#include "server/options/etcd_limits.h"

namespace anchor::etcd {

// Decides when the history is compacted without a client's request. Revisions have no time, so each
// server notes its own now and then.
class AutoCompaction {
 public:
  explicit AutoCompaction(const server::EtcdLimits& limits)
      : age_(limits.compaction_age), revisions_(limits.compaction_revisions) {}

  // Call often, with the store's revision. Returns the revision to compact at, if that is due.
  std::optional<kv::Revision> due(Instant now, kv::Revision revision) {
    constexpr Duration kLongestInterval = std::chrono::minutes(5);
    if (now < next_) return std::nullopt;
    next_ = now + (age_ > Duration() ? std::min(age_ / 10, kLongestInterval) : kLongestInterval);
    if (revisions_ > 0 && revision.value() > revisions_)
      return kv::Revision(revision.value() - revisions_);
    if (age_ == Duration()) return std::nullopt;
    notes_.emplace_back(now, revision);
    std::optional<kv::Revision> old;
    for (; now - notes_.front().first >= age_; notes_.pop_front()) old = notes_.front().second;
    return old;
  }

 private:
  const Duration age_;
  const std::uint64_t revisions_;
  Instant next_{};
  std::deque<std::pair<Instant, kv::Revision>> notes_;
};

}  // namespace anchor::etcd
