#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/time.h"
#include "core/raft/blockage.h"
#include "core/raft/heartbeats.h"
#include "core/raft/log_reads.h"
#include "core/raft/snapshot.h"
#include "core/raft/state.h"
#include "core/raft/types/admin.h"
#include "core/raft/upkeep/mending.h"

namespace anchor::raft {

enum class ProposalRefused : std::uint8_t {
  kNotLeader,
  kOverloaded,    // only from the layer above, which decides what to admit
  kTransferring,  // the client may propose it again after the transfer
};

// The process that leads, as far as this server knows.
struct KnownLeader {
  Peer peer;
  Boot boot;

  friend bool operator==(const KnownLeader&, const KnownLeader&) = default;
};

// The Raft state machine. Inputs go in through the methods below; `finish_step` returns what is to
// be sent and written. The class has no clock, no thread and no I/O.
class Raft {
 public:
  // Requires: the options are valid and `recovered` holds a configuration.
  Raft(Options options, std::uint64_t seed, Recovered recovered);

  // Starts a step at time `now`. Requires: `now` is not before the previous step.
  void begin_step(Instant now);

  // Handles a message. Ignores it if no correct sender could have sent it.
  void receive(const Message& message);
  // Returns whether `message` is for this server, a correct sender could have sent it, and the
  // sender's incarnation is not older than the one in the configuration.
  bool accepts(const Message& message) const;
  // Returns whether the sender is also a member, and this cluster has not been replaced.
  bool accepts_from_member(const Message& message) const;
  // Sends a message for the layer above, once this server's term and vote are durable.
  void send(const Peer& to, MessageBody body) { state_.send(to, std::move(body)); }
  // Sends the answer to a forwarded request. It does not wait for the disk, since a leader that
  // has stepped down because its disk stalls must still turn requests back.
  void reply(const Peer& to, ForwardReply reply) { state_.send_without_term(to, std::move(reply)); }

  // Records that batch `id` and all before it are durable. Requires: `id` was handed out.
  void persisted(WriteId id);
  // Call when the connection to the peer was lost: messages in flight may not have arrived.
  void peer_unreachable(const ServerId& peer);
  // Call when the peer's host has refused a new connection.
  void peer_refused(const ServerId& peer);
  // Call about once a second while a large message from the peer is arriving.
  void message_grows(const ServerId& peer) { note_growing_message(state_, role_, peer); }
  // Call when a connection to or from the peer was given up because no data got through.
  void peer_timed_out(const ServerId& peer) { state_.blocked_paths.timed_out(peer, state_.now); }

  // Appends a command to the log of this leader and returns its position. The command is committed
  // once an entry with this index and this term is committed.
  std::expected<LogPosition, ProposalRefused> propose(Bytes command);
  // Changes the members. Returns the position of the configuration entry, or nullopt if the change
  // is already complete. A change is complete when a non-joint configuration at or after that
  // position is committed. Requires: this server leads.
  std::expected<std::optional<LogPosition>, AdminRefused> change_members(
      const AdminRequest& request);
  // Starts a leadership transfer, unless one to this target is under way. `chosen`: an operator has
  // named the target. Requires: this server leads, the target is one of its followers, and nothing
  // else has paused it.
  void transfer_leadership(const ServerId& target, bool chosen, const std::string& reason);
  // Pauses this leader until release_proposals(). Requires: this server leads, and is not paused.
  void hold_proposals(Hold hold);
  // Requires: this server leads.
  void release_proposals() { as_leader().hold.reset(); }
  // Requests a read index from the leader, which may be this server. Requests may be lost with a
  // leader, so the caller repeats them. With `lease` the leader may answer from its lease, without
  // asking a quorum. Requires: leader() is known, and `context` never falls in a boot.
  void request_read_index(std::uint64_t context, bool lease);
  // For a query that a follower has forwarded in this term (reads.h). Requires: this server leads.
  std::optional<Index> read_index_without_round(const ReadRequester& requester) const;
  // Sets whether this server asks its leader to tell it of each commit without delay.
  void set_awaits_commits(bool awaits) { state_.awaits_commits = awaits; }

  // Call when a snapshot of this server's own state is durable.
  void snapshot_saved(const SnapshotFile& file) { raft::snapshot_saved(state_, role_, file); }
  // Call when the first `received_bytes` of the leader's snapshot are written, after a part at
  // `offset`.
  void snapshot_written(const SnapshotFile& file, std::uint64_t received_bytes,
                        std::uint64_t offset) {
    raft::snapshot_written(state_, role_, file, received_bytes, offset);
  }
  // Call when a snapshot from a leader is durable. Returns whether the state machine must load it.
  bool install_snapshot(const SnapshotFile& file, Log::Configured configuration) {
    return raft::install_snapshot(state_, role_, file, std::move(configuration));
  }

  // Commits what the step's inputs allow, and continues a change of the members. Call after the
  // inputs.
  void commit();
  // Continues a transfer, handles timeouts and confirms reads. Call after commit().
  void advance();
  // Returns what has happened to this server's leadership since the last call.
  LeaderNews take_leader_news() { return std::exchange(state_.leader_news, {}); }
  // Returns the answers to request_read_index since the last call.
  std::vector<ConfirmedRead> take_confirmed_reads() {
    return std::exchange(state_.confirmed_reads, {});
  }
  // Sends followers what they lack, and returns the output of the step.
  Output finish_step();

  std::optional<Instant> deadline() const;

  const State& state() const { return state_; }
  const Role& role() const { return role_; }
  Term term() const { return state_.term(); }
  Index commit_index() const { return state_.commit_index; }
  const Log& log() const { return state_.log; }
  const Configuration& configuration() const { return state_.configuration(); }
  bool is_leader() const { return std::holds_alternative<Leader>(role_); }
  // Returns null unless this server leads.
  const Leader* leading() const { return std::get_if<Leader>(&role_); }
  bool transferring() const { return is_leader() && leading()->transfer.has_value(); }
  // Returns whether this server leads but accepts no proposals, because of a transfer or a hold.
  bool paused() const { return is_leader() && leading()->paused(); }
  // Returns the latest bound on the age of committed data (reads.h); nullopt if none is known. Its
  // index may be ahead of commit_index().
  std::optional<Freshness> freshness() const;
  // Returns the leader of this term, which may be this server; nullopt if it is not known.
  std::optional<KnownLeader> leader() const;

  // --- Upkeep: what the paper leaves out --------------------------------------------------------

  // Pings (heartbeats.h). The layer above answers each Ping that passes accepts_from_member(),
  // because a Pong also has its priority and its clock.
  bool ping_if_due() { return raft::ping_if_due(state_); }
  void ping_now() { ping_voters(state_, false); }
  void answer_ping(const Peer& from, const Pong& pong) { raft::answer_ping(state_, from, pong); }
  // Adds an event of the layer above to the output, in order with those of Raft.
  void report(Event event) { state_.output.events.push_back(std::move(event)); }

  // Inputs for the classes in upkeep/, which describe them.
  void set_short_of_disk(bool now) { state_.shortage.set_disk(now); }
  void set_short_of_memory(bool now) { state_.shortage.set_memory(now); }
  void set_applies_late(bool now) { state_.shortage.set_time(now); }
  void set_no_majority(bool none) { state_.trust.set_no_majority(none); }
  void set_extra_log_bytes(std::uint64_t bytes) { state_.snapshots.set_extra_log_bytes(bytes); }
  void keep_one_snapshot(bool one) { state_.snapshots.keep_one(one); }
  void request_compaction() { state_.snapshots.request_compaction(); }
  bool take_snapshot_wanted() { return state_.snapshots.take_request(); }

  // Frees the memory of old entries up to `applied`, which the state machine no longer needs.
  void release_entries(Index applied) {
    ANCHOR_ASSERT(applied <= commit_index());
    if (!state_.mending.rewrite_due()) state_.log.release(applied, state_.options.tail_bytes);
  }
  // See KeptSnapshots::purge() and PersistBatch::shrink.
  void purge(Index applied) {
    ANCHOR_ASSERT(applied <= commit_index());
    state_.snapshots.purge(applied);
  }
  void request_shrink() { state_.shortage.request_shrink(); }
  // Call when a file of this server is found damaged.
  void mend(const DiskDamage& damage, Index applied);
  // Call when a member asks for help with its data. Unless `certainly`, a crash may be the cause.
  void peer_is_damaged(const ServerId& peer, bool certainly);
  // Takes the result of a read in Output::log_reads.
  void entries_read(const LogRead& read, std::vector<Entry> entries) {
    raft::entries_read(state_, role_, read, std::move(entries));
  }
  // Writes the commit index at the end of this step, even if nothing else is written. Call when the
  // process is about to stop.
  void store_commit_index() { state_.writes.store_commit_index_at(state_.now); }
  // Makes this step write a batch, so that the layer above can add to it.
  void request_write() { state_.writes.request(); }

  // Records that the state machine's state at `index` differs from the majority's. The state
  // machine can then continue only from another server's snapshot.
  void distrust_state(Index index) { state_.distrust_state(index); }
  // Sets HardState::may_be_copy.
  void note_copy(bool is_copy) {
    if (std::exchange(state_.hard_state.may_be_copy, is_copy) != is_copy)
      state_.writes.hard_state_noted();
  }
  // Records that the state machine has freed its state, and needs a snapshot at `lowest` or later.
  void state_dropped(Index lowest) {
    state_.trust.mark_dropped(lowest);
    state_.output.events.push_back(StateDropped{term()});
  }
  // Returns whether this process must stop if the member `refuser` refuses it as outdated. It must
  // stop if it has never known a leader, or if `refuser` is its current or most recent leader.
  // Otherwise it keeps running, because it is or was part of a working majority.
  bool must_stop(const Peer& refuser) const {
    const auto known = leader();
    const std::optional<Peer> led = known ? known->peer : state_.trust.last_leader();
    return !led || led == refuser;
  }
  // Returns whether cluster_replaced() would take effect.
  bool yields_to_successor() const { return !leader() && !state_.trust.last_leader(); }
  // Call when a restored or recovered cluster has replaced this one. This process then ignores all
  // messages, does not campaign and serves no clients.
  void cluster_replaced();
  // Call when a connection from that process was accepted, and when it has ended.
  void connected(const ServerStart& start) {
    state_.member_records.process_connected(start, leads(start.peer));
  }
  void disconnected(const ServerStart& start) {
    state_.member_records.process_disconnected(start, leads(start.peer));
  }

 private:
  Leader& as_leader();
  Follower* follower_of(const Message& message, std::optional<Duration> timeout);
  void on_read_index_reply(const Message& message, const ReadIndexReply& reply);
  void on_timeout_now(const Message& message, const TimeoutNow& request);
  void on_stale(const Message& message);
  void on_follower_message(const Message& message, Leader& leader);

  void expire_deadlines();
  void expire_leader(Leader& leader);
  void hand_over(Leader& leader);
  bool answer_outsider(const Message& message);
  void be_removed(Index configuration_index);

  bool leads(const Peer& peer) const { return is_leader() && configuration().has(peer); }
  void record_members(Leader& leader);
  void rewrite_damaged_log(PersistBatch& batch);

  State state_;
  Role role_;
  // Of the last request_read_index().
  std::uint64_t read_context_ = 0;
};

}  // namespace anchor::raft
