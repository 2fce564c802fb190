#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>

#include "cli/agent/agent_state.h"
#include "cli/agent/cluster_choice.h"
#include "cli/backup/catalog.h"
#include "cli/backup/segment.h"
#include "cli/process/boot_clock.h"

namespace anchor::cli::backup {

// One answer to GET /backup/log. Its time is not much later than the server's clock says.
struct Excerpt : Position {
  std::uint64_t entry_count = 0;
  std::string records{};
  // storage::mark_of() the entry before the records, and of their last; empty if unknown.
  std::string previous_mark{};
  std::string last_mark{};
  // The cluster's time; zero if the server does not know it yet.
  std::uint64_t cluster_ms = 0;
};

// Returns storage::mark_of() the last entry in the catalog's log. It is empty if there is none, or
// if it has an old key, and nullopt if its segment is damaged. Fails if the store cannot be
// reached.
Result<std::optional<std::string>> last_mark_of(AgentState& agent, const Catalog& catalog);

// How far one cluster's backup has come, and the entries that are not stored yet. One thread adds
// entries, another stores them, and a third stores snapshots.
class Progress {
 public:
  struct Segment {
    SegmentObject object{};
    std::string bytes{};
  };

  // Continues the catalog's backup. `agent` must outlive this object.
  Progress(AgentState& agent, const Catalog& catalog, const std::optional<std::string>& last_mark,
           Layout layout);

  // --- For the thread that reads the log ---
  // Returns the next entry to read; zero if the log must begin after a gap.
  std::uint64_t next_index() const;
  // Returns whether the cluster still has the history that the backup has.
  bool is_continued_by(const Excerpt& excerpt) const;
  // Waits while too much is not stored. Returns false if `stop` was requested.
  bool wait_for_room(const std::stop_token& stop);
  // Requires: the records begin with next_index().
  void add(const Excerpt& excerpt);
  // Continues after the server's last entry. The log from there on needs a new snapshot.
  void skip_to(const Excerpt& excerpt);
  // Says that no more entries follow.
  void end();

  // --- For the thread that stores the log ---
  // Waits for the next segment, which stays until stored(). Returns null after the last one.
  const Segment* next_segment();
  void stored();

  // --- For the thread that stores snapshots ---
  bool snapshot_is_due() const;
  // Returns whether the snapshot has the layout that the cluster needs now.
  bool allows_expiry_up_to(const SnapshotObject& snapshot) const;
  // Returns how far the log was read.
  Reached reached() const;
  // Returns the time for a new snapshot: the latest by the agent, its server and the cluster, so
  // that the snapshot never expires too soon.
  std::uint64_t latest_ms() const;
  // Returns the time for retention: about the earliest of these three. It stands still while the
  // cluster is away, but not while the target is full.
  std::uint64_t present_ms() const;
  void stored(const SnapshotObject& snapshot);
  // Call if the stored objects do not restore the present. A snapshot is then due. They have all
  // writes before `complete_ms`.
  void forget_snapshot(std::uint64_t complete_ms);

  // While the target does not answer, it may have lost the backup, so the age grows.
  void set_target_answers(bool answers) { target_answers_ = answers; }
  // Returns the progress for the next claim.
  ClaimObject claim() const;
  // Returns whether something waits to be stored.
  bool is_busy() const;

 private:
  void follow_time(const Excerpt& excerpt);
  void close_segment();
  bool lacks_snapshot() const { return !snapshot_ || snapshot_->index + 1 < run_first_; }
  void publish();

  AgentState& agent_;
  mutable std::mutex mutex_;
  std::condition_variable_any changed_;

  std::uint64_t next_index_ = 0;
  std::uint64_t run_first_ = 0;  // the log has no gap from this entry on
  std::uint64_t gap_from_ = 0;   // for the next segment
  std::string last_mark_;        // of the entry before `next_index_`; empty if unknown
  Layout layout_;                // that the cluster needs, by its last answer
  bool has_read_ = false;
  bool ended_ = false;
  Reached read_;                 // with all entries that were added
  std::optional<Segment> open_;  // takes further entries
  BootClock::time_point open_due_;
  std::deque<Segment> closed_;
  std::uint64_t closed_bytes_ = 0;
  std::optional<BootClock::time_point> without_room_since_;

  // The cluster's time, and when it was read. A majority of the servers has agreed on it, so it is
  // right even if the agent and its server share a wrong clock.
  std::optional<std::uint64_t> cluster_ms_;
  BootClock::time_point cluster_read_at_;

  std::uint64_t stored_index_ = 0;
  std::uint64_t stored_ms_ = 0;  // all earlier writes are in stored segments, or before them
  std::optional<SnapshotObject> snapshot_;
  BootClock::time_point snapshot_due_;
  std::uint64_t bytes_since_snapshot_ = 0;
  std::atomic<bool> target_answers_ = true;
  bool needs_old_key_ = false;  // to restore the present
};

}  // namespace anchor::cli::backup
