#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "core/base/time.h"
#include "core/raft/raft.h"
#include "core/replica/replica.h"
#include "io/meters/duration_histogram.h"
#include "io/meters/recent_durations.h"
#include "io/meters/recent_peaks.h"

namespace anchor::server {

// Measures how long entries take from the append to the commit. The core does not
// measure durations itself.
class CommitTimes {
 public:
  // Call after each step, with its time.
  void follow(const raft::Raft& raft, Instant now);

  // Returns the times in this term. Each step counts once, by its last entry. Empty while this
  // server does not lead.
  const io::RecentDurations& recent() const { return recent_; }
  // Followers have these two as well.
  const io::RecentPeaks& slowest() const { return slowest_; }
  std::optional<Instant> pending_since() const {
    return appended_.empty() ? std::nullopt : std::optional(appended_.front().second);
  }

 private:
  raft::Term term_;  // zero: this server does not lead
  raft::Index last_;
  // The last uncommitted entry of each step, and when it was appended.
  std::deque<std::pair<raft::Index, Instant>> appended_;
  io::RecentDurations recent_;
  io::RecentPeaks slowest_;
};

// Counts and times the steps of a member's replica. Steps are frequent, so these are plain numbers,
// from which metrics are made when a client asks.
class StepMeters {
 public:
  explicit StepMeters(const Replica& replica);

  // Records a step of the replica and its output.
  void stepped(const Replica& replica, const Output& output, Instant began, Instant ended);
  // Records that the snapshot requested by the replica is durable.
  void snapshot_saved(Instant now);

  const io::RecentDurations& commits() const { return commits_.recent(); }
  const CommitTimes& commit_times() const { return commits_; }
  const io::RecentPeaks& slowest_steps() const { return slowest_steps_; }
  const io::DurationHistogram& steps() const { return steps_; }
  const io::DurationHistogram& snapshots() const { return snapshots_; }
  std::uint64_t leader_changes() const { return leader_changes_; }
  std::uint64_t digest_checks() const { return digest_checks_; }
  std::uint64_t digest_mismatches() const { return digest_mismatches_; }
  // Return the number of entries committed or applied since the start. Entries that were committed
  // earlier, but that this server learnt of only after its start, are included.
  std::uint64_t committed(const Replica& replica) const {
    return replica.raft().commit_index() - began_at_;
  }
  // While a server that has started applies what it had committed before, none are applied.
  std::uint64_t applied(const Replica& replica) const {
    return std::max(replica.applied_index(), began_at_) - began_at_;
  }

 private:
  void take(const raft::Event& event);

  const raft::Index began_at_;
  CommitTimes commits_;
  io::DurationHistogram steps_;
  io::RecentPeaks slowest_steps_;
  io::DurationHistogram snapshots_;
  std::optional<Instant> snapshot_began_;
  raft::Term led_term_;  // the newest term whose leader this server knew
  std::uint64_t leader_changes_ = 0;
  std::uint64_t digest_number_ = 0;
  std::uint64_t digest_checks_ = 0;
  std::uint64_t digest_mismatches_ = 0;
};

}  // namespace anchor::server
