#pragma once

#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/kv/types/capabilities.h"
#include "core/raft/types/configuration.h"
#include "core/raft/types/raft_types.h"
#include "core/raft/types/step.h"

namespace anchor::codec {

// Frames (frame.h) with messages of proto/record.capnp.

// A record of the log. The checksum covers the cluster's id, the index and the term too.
Bytes encode_log_record(raft::ClusterId cluster_id, const raft::Entry& entry);
// Also returns an error if the record is from another cluster or has another index than `index`.
Result<raft::Entry> decode_log_record(raft::ClusterId cluster_id, raft::Index index,
                                      const Bytes& record);

// The members, as this server was told when it joined.
Bytes encode_membership(raft::ClusterId cluster_id, const raft::Configuration& configuration);
Result<raft::SharedConfiguration> decode_membership(raft::ClusterId cluster_id,
                                                    const Bytes& record);

// The members' progress, as far as this server knows.
Bytes encode_member_records(raft::ClusterId cluster_id,
                            const std::vector<raft::MemberRecord>& records);
Result<std::vector<raft::MemberRecord>> decode_member_records(raft::ClusterId cluster_id,
                                                              const Bytes& record);

// What a member must still know if it loses its database. Below kv::Capability::kShortenedLog, it
// has its initial values and is not stored.
struct DatabaseNotes {
  raft::FeatureNote features{};
  bool contradicted = false;
  raft::SharedConfiguration members{};  // null if unknown, or too large to store

  bool kept() const { return kv::level_has(features.level, kv::Capability::kShortenedLog); }
  friend bool operator==(const DatabaseNotes& a, const DatabaseNotes& b) {
    return a.features == b.features && a.contradicted == b.contradicted &&
           (a.members && b.members ? *a.members == *b.members : a.members == b.members);
  }
};

// The identity of a data directory and its Raft state. Two copies are kept on disk, because the
// member cannot continue without it.
struct StableState {
  raft::ClusterId cluster_id;
  raft::Peer self;
  raft::Boot boot;
  raft::HardState hard_state;
  DatabaseNotes notes{};

  // Takes what the batch changes.
  void update(const raft::PersistBatch& batch);
  friend bool operator==(const StableState&, const StableState&) = default;
};
inline constexpr std::size_t kStableStateBytesMost = 4000;
Bytes encode_stable_state(const StableState& state);
Result<StableState> decode_stable_state(const Bytes& record);

}  // namespace anchor::codec
