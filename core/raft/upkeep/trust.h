#pragma once

#include <optional>
#include <utility>
#include "core/base/assert.h"
#include "core/raft/types/step.h"

namespace anchor::raft {

// The reasons for which this server's data may not be the cluster's. They make the server withhold
// votes, campaigns, acknowledgements, answers or snapshots. To the others, that looks like a slow
// or failed server, which Raft tolerates. A contradicted server also accepts outdated peers, which
// is safe because it grants them no vote and takes no entry from them.
class Trust {
 public:
  explicit Trust(const Recovered& recovered)
      : contradicted_(recovered.contradicted), no_majority_(recovered.no_majority) {}

  // A leader's log contradicts entries that are committed here (HistoriesContradict). This is
  // stored, because the contradiction cannot be found again once the leader has compacted its log.
  bool contradicted() const { return contradicted_; }
  void mark_contradicted() { contradicted_ = unwritten_ = true; }
  // Adds a new contradiction to the batch. Returns whether there is one.
  bool take_unwritten(PersistBatch& batch) {
    if (unwritten_) batch.contradicted = true;
    return std::exchange(unwritten_, false);
  }

  // A restored or recovered cluster has replaced this one. A process that has known a leader never
  // accepts that, so restoring a backup cannot stop a working cluster.
  bool replaced() const { return replaced_; }
  void mark_replaced() {
    ANCHOR_ASSERT(!last_leader_);
    replaced_ = true;
  }
  // The last leader known to this process, possibly itself; nullopt if there has been none.
  const std::optional<Peer>& last_leader() const { return last_leader_; }
  void led_by(const Peer& leader) { last_leader_ = leader; }

  // No majority of the members has the same state, so the correct state is unknown.
  bool no_majority() const { return no_majority_; }
  void set_no_majority(bool none) { no_majority_ = none; }

  // The state machine has freed its state, and continues only from a snapshot at this index or
  // later. Unlike HardState::distrusted, a restart ends this. Zero if it never happened.
  Index dropped() const { return dropped_; }
  void mark_dropped(Index lowest) { dropped_ = lowest; }

 private:
  bool contradicted_;
  bool unwritten_ = false;
  bool replaced_ = false;
  bool no_majority_;
  Index dropped_;
  std::optional<Peer> last_leader_;
};

}  // namespace anchor::raft
