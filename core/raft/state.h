#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/raft/configuration.h"
#include "core/raft/lease.h"
#include "core/raft/log.h"
#include "core/raft/member_records.h"
#include "core/raft/message.h"
#include "core/raft/progress.h"
#include "core/raft/raft_options.h"
#include "core/raft/raft_types.h"
#include "core/raft/reads.h"
#include "core/raft/step.h"

namespace anchor::raft {

// The state of a server in every role (dissertation figure 3.1), and the current step's output.
struct State {
  State(Options options, std::uint64_t seed, Recovered recovered);

  Options options;
  ClusterId cluster_id;
  Peer self;
  Boot boot;
  // What this process tells other servers when it connects to them.
  ServerStart start;
  Random random;
  // The time of this step.
  Instant now;

  HardState hard_state;
  Log log;
  // Invariant: never falls; never above log.last().index.
  Index commit_index;
  // The commit index that is on disk, or in a batch that was handed to the disk. Invariant: never
  // above commit_index.
  Index stored_commit_index;
  // When to write a higher commit index even if nothing else is written.
  std::optional<Instant> commit_index_due;

  // The id of the next batch. This step uses it if there is anything to write.
  WriteId next_write{1};
  WriteId durable_write;
  // Batches that are not durable yet, by ascending id, and when each was handed to the disk.
  std::deque<std::pair<WriteId, Instant>> writes_under_way;
  // The batch that holds `hard_state`; zero if that was durable at the start.
  WriteId hard_state_write;
  bool hard_state_changed = false;
  bool write_requested = false;  // Raft::request_write()

  // The snapshots on disk, the newest last. Invariant: if the log's base is not zero, at least one
  // snapshot is not before it.
  std::vector<SnapshotFile> snapshots;
  // The log may be cut and old snapshots removed: there is a new snapshot, or a follower no longer
  // needs a snapshot or the log that was kept for it.
  bool compaction_due = false;
  // A new snapshot is needed: the newest one seems damaged, or is too old for a follower.
  bool snapshot_wanted = false;
  // Added to Options::log_bytes, and half of it to the size within which the leader retains entries
  // for followers. It grows with the state, since larger snapshots are saved more seldom.
  std::uint64_t extra_log_bytes = 0;
  // Only the newest snapshot is kept, to make room for one that is being saved.
  bool keeps_one_snapshot = false;
  // The last entry that could not be read from the disk. The log is cut after it as soon as a
  // snapshot covers it.
  Index unreadable{};
  // The indexes of the snapshots whose files are damaged. Each is removed once a newer one exists.
  std::set<Index> damaged_snapshots{};
  // Other files are damaged, and a batch must replace them (mending.h).
  bool renewal_due = false;
  bool rewrite_due = false;
  // The state machine has freed its state, and continues only from a snapshot at this index or
  // later. Unlike HardState::distrusted, a restart ends this. Zero if it never happened.
  Index dropped{};
  // No majority of the members has the same state, so the correct state is unknown.
  bool no_majority = false;
  // This server's disk, or its memory, is nearly full.
  bool short_of_disk = false;
  bool short_of_memory = false;
  // The disk has become nearly full in this step.
  bool shrink_due = false;
  // The snapshot that the leader is sending to this server.
  std::optional<SnapshotFile> receiving;

  // The highest boot, term and committed index that each member is known to have reached.
  MemberRecords member_records;
  // Counts changes of the records while this server leads, to send each change to a follower once.
  std::uint64_t member_records_revision = 1;
  bool member_records_changed = false;
  // For each connected member, the process whose connection was accepted last.
  std::map<Peer, ServerStart> connected{};

  // The newest promise to a leader. After a restart, it lasts for HardState::longest_promise.
  Promise promise{};

  // A committed configuration has removed this server permanently, so it does not campaign.
  bool removed = false;
  // A leader's log contradicts entries that are committed here (HistoriesContradict). This is
  // stored, because the contradiction cannot be found again once the leader has compacted its log.
  bool contradicted = false;
  bool contradicted_changed = false;
  // A restored or recovered cluster has replaced this one (Raft::cluster_replaced).
  bool replaced = false;
  // The last leader known to this process, possibly itself; nullopt if there has been none.
  std::optional<Peer> last_leader{};
  // This process has handed leadership over because a member refuses it as outdated. Once is
  // enough: if the next leader is refused too, it would only hand leadership back.
  bool transferred_after_refusal = false;

  // The latest answer of each server to a request for its vote or pre-vote (no_leader.h).
  struct VoteAnswer {
    Instant at;
    bool granted = false;
  };
  std::map<ServerId, VoteAnswer> vote_answers;
  // When each server last said that it cannot vote because its data is damaged.
  std::map<ServerId, Instant> damage_heard{};

  Output output;
  std::vector<ConfirmedRead> confirmed_reads;

  Term term() const { return hard_state.term; }
  const Configuration& configuration() const { return *log.configuration(); }
  // Returns whether the applied state is known to be wrong, or was dropped, and must be replaced by
  // another server's snapshot. This server still votes and replicates, because its log is right.
  bool needs_snapshot() const { return needed_snapshot_index() > snapshot_index(); }
  // Returns the lowest index of such a snapshot.
  Index needed_snapshot_index() const { return std::max(hard_state.distrusted, dropped); }
  bool state_is_dropped() const { return dropped > snapshot_index(); }
  // Returns the size of the log at which a leader refuses writes.
  std::uint64_t log_limit() const { return options.log_bytes + extra_log_bytes; }
  // Returns the last entry that the newest snapshot covers; zero without a snapshot.
  Index snapshot_index() const {
    return snapshots.empty() ? Index() : snapshots.back().position.index;
  }
  // Returns whether the applied state is believed to be correct, and is not being rebuilt. Only
  // then may snapshots be sent.
  bool trusts_state() const {
    return !no_majority && !contradicted && !replaced && !needs_snapshot() &&
           !hard_state.log_end_unknown;
  }
  // Records that the state is wrong at `index`. Requires: `index` is after the newest snapshot.
  void distrust_state(Index index);

  // Both functions use the newest configuration in the log, committed or not.
  bool is_member() const { return configuration().has(self); }
  bool is_voter() const { return is_member() && configuration().is_voter(self.id); }

  // Returns whether this server may campaign: it is a voter in the committed configuration or in a
  // later one in the log. A server that the newest configuration removes still campaigns until that
  // is committed, since it may be the only one that can lead. Its own vote does not count then
  // (dissertation 4.2.2).
  bool may_campaign() const;
  // Returns the index of the committed configuration if the peer has been removed (removal is
  // permanent); nullopt if the peer is a member or may have been admitted later.
  std::optional<Index> removal_index(const Peer& peer) const;
  // Returns whether the other members certainly know this server's addresses: every configuration
  // that may be in force lists them. Otherwise the members may connect to its old address. False
  // also on a server that lacks the entry that admitted it.
  bool registered_at(const std::string& address, const std::string& http_address) const;

  // Enters `term`, without a vote. Requires: `term` is above the current one.
  void enter_term(Term term);
  // Requires: this server has not voted for another candidate in this term.
  void vote_for(const Peer& candidate);
  // Call after each change of `hard_state`, to have it written.
  void mark_hard_state_changed();
  bool hard_state_durable() const { return hard_state_write <= durable_write; }

  // Sends the message as soon as the hard state and the batch `after` are durable.
  void send(const Peer& to, MessageBody body, WriteId after = {});
  // Commits up to `index`. Has no effect if that is committed already.
  void commit(Index index);
  // Adds an unsaved commit index to `batch` if the batch will be written anyway (`is_written`), or
  // if `commit_index_due` has passed. Returns whether the batch is to be written.
  bool add_commit_index(PersistBatch& batch, bool is_written);

  // Returns a random time from [T, 2T) (dissertation 3.4).
  Duration random_election_timeout();
  // Returns when to campaign: `patience` from now, or when this server's promise to a leader ends,
  // whichever is later. The promise also forbids this server to vote for itself.
  Instant election_deadline(Duration patience) const;
  Instant random_election_deadline() { return election_deadline(random_election_timeout()); }
};

// Follows a leader, or waits for one.
struct Follower {
  std::optional<Peer> leader{};
  Boot leader_boot{};
  // When a leader was last heard. Initially, the time at which this server became a follower.
  Instant heard{};
  // The send time of this server's latest reply that the leader has echoed (FreshnessStamp).
  // Initially, the time at which this server became a follower.
  Instant reached{};
  // Nullopt only until the first step, which sets the time.
  std::optional<Instant> election_deadline{};
  // How long this server waits for the leader's next message; a new random time for each leader.
  Duration patience{};
  // The log matches this leader's up to this entry. No entry up to here is cut in this term.
  Index verified{};
  // The newest round of this leader that was answered.
  Round round{};
  // The latest bound on the age of the commit index, from this leader's AppendEntries.
  std::optional<Freshness> fresh{};
  // While the end of the log is unknown: the entry up to which it must have this leader's log.
  std::optional<Index> known_end{};
};

// Wants to lead: asks for pre-votes first (dissertation 9.6), then for votes.
struct Candidate {
  bool pre_vote = true;
  // This campaign was started by the leader's TimeoutNow.
  bool transfer = false;
  std::set<ServerId> granted{};
  // Nullopt until its own vote is durable. The requests for votes wait for that too.
  std::optional<Instant> election_deadline{};
};

// A leadership transfer (dissertation 3.10). The leader accepts no proposals until the target leads
// or the deadline has passed.
struct Transfer {
  ServerId target;
  Instant deadline;
  // TimeoutNow was sent.
  bool asked = false;
};

struct Leader {
  // Returns null if there is no follower of that id.
  const Progress* follower(const ServerId& id) const {
    const auto found = followers.find(id);
    return found == followers.end() ? nullptr : &found->second;
  }
  Progress* follower(const ServerId& id) {
    const auto found = followers.find(id);
    return found == followers.end() ? nullptr : &found->second;
  }

  // All members of the configuration except this server.
  std::map<ServerId, Progress> followers{};
  Instant heartbeat_due{};
  // When to send the commit index in a heartbeat, unless another AppendEntries carries it first.
  std::optional<Instant> commit_notice_due{};
  // The no-op entry of this term. Reads wait until it is committed.
  Index first_index{};
  // The newest round, and when the latest rounds began, the newest last.
  Round round{};
  std::deque<Instant> rounds_began{};
  // The leader has asked another server to campaign. Voters may elect that one before their
  // promises to this leader end, so the lease is void.
  bool lease_given_up = false;
  // The voters with free disk space, or with free memory, are not a quorum.
  bool short_of_disk = false;
  bool short_of_memory = false;
  // Invariant: the sum over the entries above the commit index.
  std::uint64_t uncommitted_bytes = 0;
  Reads reads{};
  std::optional<Transfer> transfer{};
  // `log_room` is the space that the log had at the last proposal. While space is scarce, the next
  // client write waits until `write_due`.
  LogRoom log_room{};
  Instant write_due{};
  // When the next snapshot chunk may be sent.
  Instant chunk_due{};
  // A member refuses this process as outdated, and so ignores its messages.
  bool refused_as_outdated = false;
  // When an unfit leader may next try to transfer its leadership.
  Instant next_transfer_attempt{};
  // When to update the member records next.
  Instant member_records_due{};
};

using Role = std::variant<Follower, Candidate, Leader>;

}  // namespace anchor::raft
