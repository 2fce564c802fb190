#pragma once

#include <cstdint>
#include <deque>

#include "core/kv/store/cost.h"
#include "core/raft/raft.h"
#include "core/replica/requests/write_queue.h"

namespace anchor {

// The cost of the clients' commands that this leader has appended and not applied. Reads and
// renewals wait for all of it, also after a restart. So the leader admits short commands up to a
// limit, and one long command at a time.
class UnappliedWork {
 public:
  explicit UnappliedWork(std::uint64_t limit) : limit_(limit) {}

  // Call when the leader or the term changes. The cost of entries up to `inherited` is unknown.
  void begin(raft::Index inherited, raft::Index applied);
  void appended(raft::Index index, Lane lane, const kv::Cost& cost, std::uint64_t size_bytes,
                Instant now);
  void applied(raft::Index index, Instant now);

  Lane lane_of(const kv::Cost& cost) const {
    const bool may_be_long =
        cost.work > limit_ / 2 || (cost.kept_values > 1 && applied_ < inherited_);
    return cost.depends_on_state() && may_be_long ? Lane::kLong : Lane::kShort;
  }
  // Requires: this server leads.
  bool admits(Lane lane, const raft::Raft& raft) const {
    return lane == Lane::kLong ? admits_long(raft) : sum_.short_work < limit_;
  }

  // Returns what a command may cost after the unapplied ones, given its cost in the applied state.
  kv::Cost afterwards(kv::Cost cost) const;
  // Returns how much memory the unapplied commands may take.
  std::uint64_t growth_bytes() const { return sum_.size_bytes + sum_.copied_bytes; }

 private:
  struct Amounts {
    std::uint64_t short_work = 0;
    std::uint64_t size_bytes = 0;
    std::uint64_t copied_bytes = 0;
    std::uint64_t puts = 0;
    // Commands with a compressed value that may take long to expand.
    std::uint64_t large_values = 0;
  };
  struct Entry {
    raft::Index index;
    Amounts amounts;
  };

  bool admits_long(const raft::Raft& raft) const;

  std::uint64_t limit_;
  raft::Index applied_;
  raft::Index inherited_;
  std::deque<Entry> entries_;
  Amounts sum_;
  // Of the last long command.
  raft::Index long_index_;
  Instant long_appended_{};
  Instant long_applied_{};
};

// Tells whether this server has left a committed entry unapplied for longer than a moment.
class ApplyDelay {
 public:
  // Call in each step, after entries were applied.
  bool is_late(const raft::State& state, raft::Index applied) {
    if (applied >= awaited_ || state.needs_snapshot()) {
      awaited_ = state.commit_index;
      since_ = state.now;
    }
    return state.now - since_ > state.options.heartbeat_interval;
  }

 private:
  raft::Index awaited_;
  Instant since_{};
};

}  // namespace anchor
