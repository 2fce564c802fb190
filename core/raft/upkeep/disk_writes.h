#pragma once

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>
#include "core/base/assert.h"
#include "core/raft/types/lasting_delay.h"
#include "core/raft/types/step.h"

namespace anchor::raft {

// Numbers the batches for the disk, and knows which of them are durable.
class DiskWrites {
 public:
  // A write of the hard state makes up to this many syncs.
  static constexpr int kSyncsOfVote = 4;
  // A batch that replaces files may take as long as this many syncs.
  static constexpr int kSyncsOfReplacing = 20;
  static_assert(kSyncsOfReplacing > kSyncsOfVote, "such a batch may include the hard state");
  // A slower disk gets no more time for that, or it would never count as stalled.
  static constexpr Duration kSlowestSoundSync = 1s;
  // How long a commit index waits for a batch that is written anyway.
  static constexpr Duration kCommitIndexDelay = 1s;

  explicit DiskWrites(Index stored_commit_index) : stored_commit_index_(stored_commit_index) {}

  // The id of this step's batch, if there is anything to write.
  WriteId next() const { return next_; }
  WriteId durable() const { return durable_; }
  // Returns whether a batch that began at `time` or earlier is still being written.
  bool busy_since(Instant time) const { return !began_.empty() && began_.front() <= time; }
  // Returns when the oldest such batch began; nullopt if there is none.
  std::optional<Instant> oldest_began() const {
    return began_.empty() ? std::nullopt : std::optional(began_.front());
  }
  // The disk writes batches in order, so all earlier ones are durable too.
  void persisted(WriteId id, Instant now) {
    ANCHOR_ASSERT(id < next_);
    if (id <= durable_) return;
    const bool of_hard_state = durable_ < hard_state_write_ && hard_state_write_ <= id;
    const Duration took = now - std::max(began_.front(), finished_);
    // Completions that arrive in one step say nothing about the later writes.
    if (now > finished_) sync_time_.add(of_hard_state ? took / kSyncsOfVote : took, now);
    if (of_hard_state) {
      hard_state_time_ = now - began_[hard_state_write_ - durable_ - 1];
      hard_state_stored_ = now;
    }
    const bool replaced_files = durable_ < replacing_write_ && replacing_write_ <= id;
    finished_ = now;
    for (; durable_ < id; ++durable_) began_.pop_front();
    // The time that later batches have waited behind that one does not show a stalled disk.
    if (replaced_files) std::ranges::fill(began_, now);
  }
  // About how long a sync takes.
  const LastingDelay& sync_time() const { return sync_time_; }
  // Returns how long the last hard state has waited to become durable; zero if that was long ago.
  Duration hard_state_time(Instant now) const {
    return now - hard_state_stored_ < LastingDelay::kMemory ? hard_state_time_ : Duration();
  }

  // Returns how long a sound disk may need for an unfinished batch that replaces files; zero if
  // there is none.
  Duration replacing_time(Instant now) const {
    if (replacing_write_ <= durable_) return {};
    return kSyncsOfReplacing * std::min(sync_time_.peak(now), kSlowestSoundSync);
  }

  // Call after each change of the hard state. State::send() then holds messages back until this
  // step's batch is durable, so no other server learns of a term or vote that a crash could undo.
  void hard_state_changed() { hard_state_write_ = next_; }
  // Call after a change of the hard state that no message depends on.
  void hard_state_noted() { noted_ = true; }
  WriteId hard_state_write() const { return hard_state_write_; }
  bool hard_state_durable() const { return hard_state_write_ <= durable_; }

  // The commit index that is on disk, or in a batch that was handed to the disk.
  Index stored_commit_index() const { return stored_commit_index_; }
  // When a higher commit index is written even if nothing else is.
  std::optional<Instant> commit_index_due() const { return commit_index_due_; }
  void store_commit_index_at(Instant time) { commit_index_due_ = time; }

  // Makes this step write a batch.
  void request() { requested_ = true; }
  // Completes this step's batch, and returns whether it is to be written. Requires: it has all
  // unwritten entries. A batch is atomic, so the disk then never has a commit index beyond its log.
  bool finish(PersistBatch& batch, const HardState& hard_state, Index commit_index, Instant now) {
    ANCHOR_ASSERT(batch.id == next_ && stored_commit_index_ <= commit_index);
    ANCHOR_ASSERT(batch.entries.empty() || commit_index <= batch.entries.back().index);
    if (std::exchange(noted_, false) || hard_state_write_ == next_) batch.hard_state = hard_state;
    const bool unstored = commit_index > stored_commit_index_ || batch.rewrites_log;
    if (!unstored) commit_index_due_.reset();
    if (unstored && !commit_index_due_) commit_index_due_ = now + kCommitIndexDelay;
    const bool due = commit_index_due_ && now >= *commit_index_due_;
    if (!std::exchange(requested_, false) && !batch.hard_state && !due) return false;
    if (unstored) batch.commit_index = stored_commit_index_ = commit_index;
    commit_index_due_.reset();
    if (batch.shrink || batch.rewrites_log || batch.renews_small_files) replacing_write_ = next_;
    began_.push_back(now);
    ++next_;
    return true;
  }

 private:
  WriteId next_{1};
  WriteId durable_;
  // For each batch after `durable_`: when it was handed to the disk, or later when the disk
  // finished replacing files.
  std::deque<Instant> began_;
  // The batch that holds the hard state; zero if that was durable at the start.
  WriteId hard_state_write_;
  WriteId replacing_write_;
  Instant finished_{};
  LastingDelay sync_time_;
  Duration hard_state_time_{};
  Instant hard_state_stored_{};
  bool requested_ = false;
  bool noted_ = false;
  Index stored_commit_index_;
  std::optional<Instant> commit_index_due_;
};

}  // namespace anchor::raft
