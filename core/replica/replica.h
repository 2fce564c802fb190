#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "core/base/time.h"
#include "core/kv/store/store.h"
#include "core/raft/raft.h"
#include "core/replica/features.h"
#include "core/replica/leases/client_leases.h"
#include "core/replica/leases/session_expiry.h"
#include "core/replica/reads/client_reads.h"
#include "core/replica/reads/unseen_changes.h"
#include "core/replica/replica_io.h"
#include "core/replica/replica_state.h"
#include "core/replica/requests/administration.h"
#include "core/replica/requests/client_requests.h"
#include "core/replica/requests/forwarding.h"
#include "core/replica/requests/proposals.h"
#include "core/replica/requests/sliced_commands.h"
#include "core/replica/upkeep/compression_upkeep.h"
#include "core/replica/upkeep/digest_agreement.h"
#include "core/replica/upkeep/snapshot_schedule.h"

namespace anchor {

// One replica: consensus, the store to which it applies the log, and unanswered requests. It is
// deterministic: it reads no clock, does no I/O, and takes its random numbers from `seed`.
//
// This class defines the order of work within a step. Separate classes handle reads, leases,
// forwarding and so on; each takes the shared ReplicaState as an argument.
class Replica {
 public:
  using Options = ReplicaOptions;

  // `store` is the state after the newest snapshot and the released entries of `recovered`.
  Replica(Options options, raft::Recovered recovered, kv::Store store = {});

  // Processes the inputs and returns what the caller must do. All inputs enter here. Requires:
  // `now` is not before an earlier step's.
  Output step(Instant now, std::span<const Input> inputs);

  // Returns when to call step() even if no input arrives; nullopt if nothing is due.
  std::optional<Instant> deadline() const;

  // For status and for checkers. The references are valid until the next step.
  const raft::Raft& raft() const { return state_.raft; }
  const WallClocks& wall_clocks() const { return state_.policy.wall_clocks(); }
  const WriteAdmission& admission() const { return state_.policy.admission(); }
  const kv::Store& store() const { return state_.store; }
  raft::Index applied_index() const { return state_.applied_index; }
  // Returns the maximum age of the data at the last step: the state includes everything committed
  // longer ago than this age. Returns nullopt if the age is unknown.
  std::optional<Duration> data_age() const { return reads_.data_age(state_.now); }
  // Returns whether this process has caught up with a leader, and its disk has all commits it
  // knows.
  bool has_stored_leaders_commits() const {
    return data_age() && raft().log().durable_index() >= raft().commit_index();
  }
  // Returns the number of clients' requests that were accepted and not answered yet.
  std::size_t waiting_requests() const { return requests_.waiting(); }
  // Returns whether this replica's state is right, as far as is known. While it may be wrong,
  // clients' requests other than administrators' are refused.
  bool serves() const { return state_.serves(); }
  // Returns the feature level that other servers must know to be accepted.
  std::uint64_t feature_level() const { return features_.level(); }
  // Returns whether requests may be judged by the rights in store() (FeatureNotes::rights_known).
  bool rights_known() const { return features_.rights_known(state_); }
  // Returns what the last input Watched has said.
  bool is_watched() const { return is_watched_; }
  // Returns whether a snapshot of this replica's state is being saved.
  bool saves_snapshot() const { return snapshots_.saving(); }
  // Returns the work of the last step for commands and reads that it has left unfinished.
  std::uint64_t sliced_work() const {
    return (std::uint64_t{state_.applies_slices} + std::uint64_t{reads_.runs_slices()}) *
           state_.options.work_per_step;
  }
  // Returns those that the last step has applied, even if their requests were answered before.
  std::span<const OwnTransaction> own_transactions() const { return own_transactions_; }

 private:
  void take(const PeerMessage& input);
  void take(const ClientRequest& input);
  void take(const ClientGone& input) { requests_.client_gone(state_, input); }
  void take(const Persisted& input) { state_.policy.persisted(state_.raft, input.id); }
  void take(const PeerUnreachable& input);
  void take(const PeerRefused& input) { state_.raft.peer_refused(input.peer); }
  void take(const Watched& input);
  void take(const PeerMessageGrows& input) { state_.raft.message_grows(input.peer); }
  void take(const PeerTimedOut& input) { state_.raft.peer_timed_out(input.peer); }
  void take(const PeerConnected& input) { state_.raft.connected(input.start); }
  void take(const PeerDisconnected& input) { state_.raft.disconnected(input.start); }
  void take(const RefusedAsOutdated& /*input*/) { state_.policy.placement().refused_as_outdated(); }
  void take(const raft::DiskDamage& input) { state_.raft.mend(input, state_.applied_index); }
  void take(const PeerDamaged& input) { state_.raft.peer_is_damaged(input.peer, input.certainly); }
  void take(const ClusterReplaced& input);
  void take(const DiskRoom& input) { state_.raft.set_short_of_disk(input.short_of_disk); }
  void take(MemoryRoom input);
  void take(const SmallestMemory& input) { state_.smallest_memory = input; }
  void take(const WallClock& input) {
    state_.policy.set_wall_clock(state_.raft, input.since_epoch - state_.now.time_since_epoch());
  }
  void take(const EntriesRead& input) { state_.raft.entries_read(input.read, input.entries); }
  void take(const Stopping& input);
  void take(const SnapshotAsked& /*input*/) { snapshots_.request(); }
  void take(const PurgeAsked& input) {
    if (serves()) state_.raft.purge(std::min(input.last, state_.applied_index));
  }
  void take(const TrimAsked& /*input*/) { history_compaction_.request_trim(); }
  void take(const ShrinkAsked& /*input*/) { state_.raft.request_shrink(); }
  void take(const SnapshotRetry& /*input*/) { snapshots_.retry(); }
  void take(const SnapshotSaved& input);
  void take(const SnapshotWritten& input);
  void take(const SnapshotReceived& input);
  void take(const CompressionJobDone& input) { compression_.job_done(state_, input); }

  void follow_waiters();
  void make_room_for(const raft::SnapshotFile& file);
  void replace_state(kv::Store store);
  void advance();
  void advance_raise();
  void update_leader();
  void hand_over_requests();
  bool hand_over_queued(Lane lane);
  void hand_over(ClientRequests::Unsent&& request);
  void propose(const Proposer& proposer, const LeaderRequest& request);
  void apply_committed();
  void applied(const kv::Command& command, const kv::CommandResult& result);
  void update_trust(bool served);
  void serve_reads();
  void answer(const Proposer& proposer, std::optional<Outcome>&& outcome);
  void answer(std::vector<Settled> settled);

  FeatureNotes features_;
  ReplicaState state_;
  LowestLevel lowest_level_;
  ClientRequests requests_;
  LeaderContact leader_contact_;
  ReceivedForwards received_forwards_;
  Proposals proposals_;
  // While both wait: how much more work this leader's own clients have had than each other server.
  ByLane<std::int64_t> own_lead_;
  ApplyDelay apply_delay_;
  Administration administration_;
  SlicedCommands commands_;
  ClientReads reads_;
  ClientLeases leases_;
  SessionExpiry sessions_;
  DigestAgreement digests_;
  SnapshotSchedule snapshots_;
  HistoryCompaction history_compaction_;
  CompressionUpkeep compression_;
  UnseenChanges unseen_;
  std::vector<OwnTransaction> own_transactions_;
  bool is_watched_ = false;
};

}  // namespace anchor
