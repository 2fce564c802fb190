#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/raft/types/configuration.h"
#include "core/raft/types/log.h"
#include "core/raft/types/message.h"
#include "core/raft/types/progress.h"
#include "core/raft/types/raft_options.h"
#include "core/raft/types/raft_types.h"
#include "core/raft/types/read_requests.h"
#include "core/raft/types/step.h"
#include "core/raft/upkeep/blocked_paths.h"
#include "core/raft/upkeep/disk_writes.h"
#include "core/raft/upkeep/kept_snapshots.h"
#include "core/raft/upkeep/measurements.h"
#include "core/raft/upkeep/member_records.h"
#include "core/raft/upkeep/mending.h"
#include "core/raft/upkeep/shortage.h"
#include "core/raft/upkeep/trust.h"
#include "core/raft/upkeep/vote_answers.h"

namespace anchor::raft {

// No candidate except `leader` gets a vote or pre-vote before `until`.
struct Promise {
  // Nullopt after a restart, because the leader's identity is not stored.
  std::optional<Peer> leader{};
  Instant until{};
  // Leaders may rely on the promise until then. Invariant: not after `until`.
  Instant reported_until{};
};

// A time in which something is not tried again. Each is twice as long as the last, up to `longest`,
// unless the last one ended more than `memory` ago.
struct Rest {
  // Returns the length of a rest that begins now.
  Duration next(Instant now) const {
    return now - until > memory ? first : std::clamp(2 * last, first, longest);
  }
  // Has no effect during a rest.
  void begin(Instant now) {
    if (now < until) return;
    last = next(now);
    until = now + last;
  }

  Duration first{};
  Duration longest{};
  Duration memory{};
  Instant until{};
  Duration last{};
};

// What has happened to this server's leadership, for the layer above (Raft::take_leader_news).
struct LeaderNews {
  enum class End : std::uint8_t {
    kHandedOver,  // it had asked a successor to campaign
    kDeposed,
  };

  // TimeoutNow was sent, and the transfer's deadline was put off by `extension` for the vote.
  bool asked_successor = false;
  Duration extension{};
  // The leader has given way because its paths are blocked (blockage.h).
  bool blocked = false;
  std::optional<End> ended{};
};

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

  // The current term and the vote.
  HardState hard_state;
  Log log;
  // Invariant: the newest one is not before the log's base.
  KeptSnapshots snapshots;
  // Invariant: never falls; never above log.last().index.
  Index commit_index;
  // Which batches for the disk are durable.
  DiskWrites writes;
  // The newest promise to a leader. After a restart, it lasts for HardState::longest_promise.
  Promise promise{};
  // A committed configuration has removed this server permanently, so it does not campaign.
  bool removed = false;
  // See AppendAccepted::awaits_commits.
  bool awaits_commits = false;

  // For slow links, disks and processes (waits.h).
  Measurements measurements;
  // The election timeout in force. Invariant: not below the configured one.
  Duration timeout = options.election_timeout;
  // The number of terms that this server has entered since it last knew a leader.
  std::uint64_t terms_without_leader = 0;
  // For paths that drop large messages (blockage.h). A leader does not step down for them again
  // during `replacements`.
  BlockedPaths blocked_paths;
  Rest replacements{.first = 10s, .longest = std::chrono::minutes(5), .memory = 60s};

  // For faults that the paper excludes. Without such faults, these decide nothing.
  Mending mending;
  Shortage shortage;
  Trust trust;
  MemberRecords member_records;
  VoteAnswers vote_answers;

  Output output;
  std::vector<ConfirmedRead> confirmed_reads;
  LeaderNews leader_news;

  Term term() const { return hard_state.term; }
  const Configuration& configuration() const { return *log.configuration(); }
  Index snapshot_index() const { return snapshots.last_index(); }

  // Both functions use the newest configuration in the log, committed or not.
  bool is_member() const { return configuration().has(self); }
  bool is_voter() const { return is_member() && configuration().is_voter(self.id); }

  bool is_blocked(const ServerId& id) const { return blocked_paths.is_blocked(id, now); }
  // Returns whether the path to any voter has been found blocked within this time.
  bool has_blocked_voter(Duration within = BlockedPaths::kLasts) const;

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

  // Sends the message as soon as the hard state and the batch `after` are durable.
  void send(const Peer& to, MessageBody body, WriteId after = {});
  // Sends a message whose receiver ignores the term. It need not wait for the hard state, so it
  // also leaves while the disk is stalled.
  void send_without_term(const Peer& to, MessageBody body);
  // Commits up to `index`. Has no effect if that is committed already.
  void commit(Index index);

  // Returns a random time from [T, 2T) (dissertation 3.4).
  Duration random_election_timeout();

  // Returns whether the applied state is known to be wrong, or was dropped, and must be replaced by
  // another server's snapshot. This server still votes and replicates, because its log is right.
  bool needs_snapshot() const { return needed_snapshot_index() > snapshot_index(); }
  // Returns the lowest index of such a snapshot.
  Index needed_snapshot_index() const { return std::max(hard_state.distrusted, trust.dropped()); }
  bool state_is_dropped() const { return trust.dropped() > snapshot_index(); }
  // Returns whether the applied state is believed to be correct, and is not being rebuilt. Only
  // then may snapshots be sent.
  bool trusts_state() const {
    return !trust.no_majority() && !trust.contradicted() && !trust.replaced() &&
           !needs_snapshot() && !hard_state.log_end_unknown;
  }
  // Records that the state is wrong at `index`. Requires: `index` is after the newest snapshot.
  void distrust_state(Index index);
  // Returns the size of the log at which a leader refuses writes.
  std::uint64_t log_limit() const { return options.log_bytes + snapshots.extra_log_bytes(); }
  bool disk_stalls() const { return writes.busy_since(now - options.election_timeout); }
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
  // How long this server waits for the leader's next message, before it is stretched (waits.h). It
  // is a new random time for each leader and each vote.
  Duration patience{};
  // When it tries a pre-vote, since the leader's process seems to have ended (election.h).
  std::optional<Instant> early_campaign{};
  // The log matches this leader's up to this entry. No entry up to here is cut in this term.
  Index verified{};
  // The newest round of this leader that was answered.
  Round round{};
  // The latest bound on the age of the commit index, from this leader's AppendEntries.
  std::optional<Freshness> fresh{};
  // While the end of the log is unknown: the entry up to which it must have this leader's log.
  std::optional<Index> known_end{};
  // For the next HeartbeatReply.
  bool receiving = false;
};

// Wants to lead: asks for pre-votes first (dissertation 9.6), then for votes.
struct Candidate {
  bool pre_vote = true;
  // This campaign was started by the leader's TimeoutNow.
  bool transfer = false;
  // An operator has named this server.
  bool chosen = false;
  std::set<ServerId> granted{};
  // Nullopt until its own vote is durable. The requests for votes wait for that too.
  std::optional<Instant> election_deadline{};
  // When its requests for votes were sent.
  Instant asked{};
};

// A leadership transfer (dissertation 3.10). The leader accepts no proposals until the target leads
// or the deadline has passed.
struct Transfer {
  ServerId target;
  Instant deadline;
  // An operator has named the target (TimeoutNow::chosen).
  bool chosen = false;
  // TimeoutNow was sent.
  bool asked = false;
};

// A time in which a leader accepts no proposals and no changes of the members, so that its links
// become idle. The layer above begins and ends it.
struct Hold {
  // The leader takes a step at this time, in which the layer above must end the hold.
  Instant deadline;
  // Why changes of the members are refused.
  std::string reason;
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

  bool paused() const { return transfer || hold; }
  // Returns the newest round that is meant for this follower.
  Round round_for(const Progress& progress) const {
    return std::max(common_round, progress.rounds.chosen);
  }

  Followers followers{};
  Instant heartbeat_due{};
  // How much longer than its timeout a follower may take for its first answer, which may wait for a
  // write of its hard state.
  Duration grace{};
  // When to send the commit index in a heartbeat, unless another AppendEntries carries it first.
  std::optional<Instant> commit_notice_due{};
  // The no-op entry of this term. Reads wait until it is committed.
  Index first_index{};
  // The newest round, and when the latest rounds began, the newest last.
  Round round{};
  std::deque<Instant> rounds_began{};
  // The newest round for all followers. Later ones are for a quorum only (reads.h).
  Round common_round{};
  // Until then it asks for long promises, because it has had lease reads.
  Instant lease_wanted_until{};
  // The leader has asked another server to campaign. Voters may elect that one before their
  // promises to this leader end, so the lease is void.
  bool lease_given_up = false;
  // Invariant: the sum over the entries above the commit index.
  std::uint64_t uncommitted_bytes = 0;
  Reads reads{};
  // Invariant: at most one of these two is set.
  std::optional<Transfer> transfer{};
  std::optional<Hold> hold{};
  // An operator has named this server as the target of the transfer that it has won.
  bool chosen = false;

  // When the next snapshot chunk may be sent.
  Instant chunk_due{};
  // Since when blocked paths have kept this leader from a quorum (blockage.h).
  std::optional<Instant> blocked_since{};
  // When to update the member records next.
  Instant member_records_due{};
};

using Role = std::variant<Follower, Candidate, Leader>;

}  // namespace anchor::raft
