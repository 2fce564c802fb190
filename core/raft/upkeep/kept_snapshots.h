#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>
#include "core/base/assert.h"
#include "core/raft/types/raft_types.h"

namespace anchor::raft {

// The snapshots on this server's disk, and when to add or remove one.
class KeptSnapshots {
 public:
  // The last process may have stopped before it cut the log.
  explicit KeptSnapshots(std::vector<SnapshotFile> stored)
      : files_(std::move(stored)), compaction_due_(!files_.empty()) {}

  // Ascending by index.
  const std::vector<SnapshotFile>& all() const { return files_; }
  bool empty() const { return files_.empty(); }
  const SnapshotFile& newest() const { return files_.back(); }
  // Returns the last entry that a snapshot covers; zero without a snapshot.
  Index last_index() const { return empty() ? Index() : index_of(newest()); }

  // Call when the file is durable.
  void add(const SnapshotFile& file) {
    std::erase_if(files_, [&](const SnapshotFile& old) { return old.position == file.position; });
    files_.insert(std::ranges::upper_bound(files_, index_of(file), {}, index_of), file);
    damaged_.erase(index_of(file));
    compaction_due_ = true;
  }
  // Keeps the two newest snapshots, or one if the space is needed, and those that are being sent.
  // Returns their positions. The newest always stays, even if it is damaged: the log is cut no
  // further than that snapshot reaches, so together they cover every committed entry.
  std::vector<LogPosition> remove_old(bool short_of_disk, const auto& is_sent) {
    const std::size_t wanted = short_of_disk || keeps_one_ ? 1 : 2;
    const Index oldest_kept = index_of(files_.at(files_.size() - std::min(files_.size(), wanted)));
    const Index last = last_index();
    std::erase_if(files_, [&](const SnapshotFile& file) {
      const Index index = index_of(file);
      return (index < oldest_kept || (index < last && is_unwanted(index))) && !is_sent(file);
    });
    ANCHOR_ASSERT(last_index() == last);
    std::vector<LogPosition> kept;
    for (const SnapshotFile& file : files_) kept.push_back(file.position);
    return kept;
  }
  // Sets whether only the newest snapshot is kept, to make room for one that is being saved.
  void keep_one(bool one) { compaction_due_ |= !std::exchange(keeps_one_, one) && one; }

  bool is_damaged(Index index) const { return damaged_.contains(index); }
  void mark_damaged(Index index) {
    damaged_.insert(index);
    if (index == last_index()) request_new();
  }

  // Entries up to this index, and snapshots before it, are removed as soon as a snapshot covers it
  // and no follower needs them. Requires: the entry is applied.
  void purge(Index index) {
    purged_ = std::max(purged_, index);
    compaction_due_ = true;
  }
  Index purged() const { return purged_; }

  // Asks the state machine for a snapshot: the newest one seems damaged, or is too old.
  void request_new() { requested_ = true; }
  // Returns whether a new snapshot is needed, and clears the request.
  bool take_request() { return std::exchange(requested_, false); }

  // Call when a snapshot or a part of the log may no longer be needed.
  void request_compaction() { compaction_due_ = true; }
  bool compaction_due() const { return compaction_due_; }
  void begin_compaction() { compaction_due_ = false; }

  // Added to Options::log_bytes, and half of it to the size within which the leader retains entries
  // for followers. It grows with the state, since larger snapshots are saved more seldom.
  std::uint64_t extra_log_bytes() const { return extra_log_bytes_; }
  void set_extra_log_bytes(std::uint64_t bytes) { extra_log_bytes_ = bytes; }

  // The snapshot that the leader is sending to this server.
  const std::optional<SnapshotFile>& receiving() const { return receiving_; }
  void receive(const SnapshotFile& file) { receiving_ = file; }
  void received(const SnapshotFile& file) {
    if (receiving_ == file) receiving_.reset();
  }

 private:
  static Index index_of(const SnapshotFile& file) { return file.position.index; }
  bool is_unwanted(Index index) const { return is_damaged(index) || index < purged_; }

  std::vector<SnapshotFile> files_;
  Index purged_;
  std::set<Index> damaged_;
  std::optional<SnapshotFile> receiving_;
  std::uint64_t extra_log_bytes_ = 0;
  bool compaction_due_;
  bool requested_ = false;
  bool keeps_one_ = false;
};

}  // namespace anchor::raft
