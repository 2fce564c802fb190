#pragma once

// The feature level says which commands and formats a cluster uses. A server that applied a command
// it does not know would diverge, so the level rises only when every member knows the new one.

#include <cstdint>
#include <optional>

#include "core/replica/replica_state.h"

namespace anchor {

// Returns why the level may not be set to `level` now; nullopt if it may. Both the server that
// receives the request and the leader check this, since an older leader would not.
std::optional<kv::ChangeRefused> refuse_feature_level(const ReplicaState& replica,
                                                      std::uint64_t level);

// Brings a cluster with data of an old release to kv::kLowestLevel. Below that level, this server
// saves no snapshot, and as leader lets clients' commands wait (ReplicaState::admits).
//
// A leader raises the level without asking the members, since every supported release knows it. A
// leader of version 0.5.0 does not, so its followers ask for the leadership.
class LowestLevel {
 public:
  // Proposes the raise if it is due. Call after entries were applied.
  void raise(ReplicaState& replica);
  // Returns whether to ask for the leadership now. Requires: this server has caught up.
  bool asks_to_lead(const ReplicaState& replica);

 private:
  raft::Term raised_in_;
  Instant next_request_{};
};

// Keeps a note of the feature level, of access control and of the members on this server's disk.
class FeatureNotes {
 public:
  explicit FeatureNotes(const raft::Recovered& recovered)
      : note_(recovered.features), stored_(note_), members_(recovered.configuration()) {}

  // Returns the highest level in this server's state or log, committed or not. Versions that do not
  // know it must neither open the data directory nor get the log.
  std::uint64_t level() const { return note_.level; }

  // Returns whether the state has all changes of users and roles that this server had applied
  // before its restart. Until then, the state might allow what is already forbidden.
  bool rights_known(const ReplicaState& replica) const {
    return replica.applied_index >= note_.access_index;
  }

  // Notes what the step has applied, and requests a write if the note has changed. Call before
  // Raft::finish_step().
  void note_state(ReplicaState& replica);
  // Notes the batch's entries, and adds the note to the batch if it has changed.
  void add_to(raft::PersistBatch& batch, const raft::State& state);

 private:
  raft::FeatureNote note_;
  raft::FeatureNote stored_;           // on disk, or in a batch
  raft::SharedConfiguration members_;  // likewise
  std::uint64_t access_version_ = 0;   // kv::Access::version() when it was last noted
};

}  // namespace anchor
