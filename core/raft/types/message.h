#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/caller.h"
#include "core/base/large_variant.h"
#include "core/base/time.h"
#include "core/raft/types/admin.h"
#include "core/raft/types/configuration.h"
#include "core/raft/types/raft_types.h"

namespace anchor::raft {

// All messages are one-way; an answer is a separate message. Messages may be lost, delayed,
// duplicated and reordered.

// Asks for a vote in `campaign_term` (dissertation 3.4). A pre-vote only asks whether the receiver
// would vote for the sender (9.6): it changes no state, and its `campaign_term` is the sender's
// term plus one.
struct RequestVote {
  Term campaign_term;
  bool pre_vote = false;
  // The leader asked the candidate to campaign, so voters may grant the vote even though they have
  // heard from that leader recently (dissertation 3.10).
  bool transfer = false;
  LogPosition last;

  friend bool operator==(const RequestVote&, const RequestVote&) = default;
};

struct VoteReply {
  Term campaign_term;
  bool pre_vote = false;
  bool granted = false;
  bool log_end_unknown = false;  // the reason for a refusal (election.h)

  friend bool operator==(const VoteReply&, const VoteReply&) = default;
};

// What a server reports about itself when it connects. It does not change while the process runs.
struct ServerStart {
  Peer peer;
  Boot boot;
  // A random number for each process, to tell apart two processes with the same boot. Zero if the
  // server's version has no such number.
  std::uint64_t number = 0;
  // The term and the last log index with which the process started.
  Term term;
  Index last_index;
  // The newest feature level that the process knows (core/replica/features.h).
  std::uint64_t feature_level = 1;
  // The server knows that its log may be shorter than it was, and does not vote (election.h).
  bool log_end_unknown = false;

  friend bool operator==(const ServerStart&, const ServerStart&) = default;
};

// The highest boot, term and committed index that a member is known to have reached.
struct MemberRecord {
  Peer peer;
  Boot boot;
  std::uint64_t start_number = 0;  // of that boot; zero: unknown
  Term term;
  // The highest committed entry that the member has acknowledged. It is never truncated.
  Index index;

  friend bool operator==(const MemberRecord&, const MemberRecord&) = default;
};

// Bounds the age of the commit index in an AppendEntries. `echo` is the send time of the follower's
// latest reply, on the follower's clock in `boot`, so the AppendEntries was sent after `echo`.
// `age` is the time since the start of the last round that a quorum confirmed. The commit index
// therefore covers everything committed before `echo - age`.
struct FreshnessStamp {
  Boot boot;
  Instant echo;
  Duration age{};

  friend bool operator==(const FreshnessStamp&, const FreshnessStamp&) = default;
};

// Entries that follow `previous` (dissertation 3.5); a heartbeat if there are none. The follower
// answers a new round immediately, without waiting for its disk.
struct AppendEntries {
  LogPosition previous;
  Index commit_index;
  Round round;
  std::vector<Entry> entries;
  // Nullopt if the leader cannot tell the age.
  std::optional<FreshnessStamp> stamp{};
  // The leader's member records (member_records.h); empty if unchanged since they were last sent.
  std::vector<MemberRecord> member_records{};
  // The election timeout that suits the link; zero if the configured one does (waits.h).
  Duration timeout{};
  // The leader has no lease readers, so the answer may have a short promise (leader_lease.h).
  bool allows_short_promise = false;

  friend bool operator==(const AppendEntries&, const AppendEntries&) = default;
};

// The follower's log is durable and matches the leader's up to `match_index`. The follower sent
// this at `sent`, by its own clock. After receiving `round`, it votes for no other candidate for
// the duration `promise`, except in a leadership transfer (leader_lease.h).
struct AppendAccepted {
  Index match_index;
  Round round;
  Duration promise{};
  Instant sent{};
  // If not zero, the follower needs a snapshot of this entry or a later one, whatever is in its
  // log.
  Index snapshot_wanted{};
  // The follower's disk, or its memory, is nearly full.
  bool short_of_disk = false;
  bool short_of_memory = false;
  // Whether ServerStart::log_end_unknown still holds. Nullopt if it never did, and from the release
  // 1ac75ca.
  std::optional<bool> log_end_unknown{};
  // The follower is slow to apply committed entries.
  bool applies_late = false;
  // Clients of the follower wait for changes, so it wants to learn of each commit without delay.
  bool awaits_commits = false;

  friend bool operator==(const AppendAccepted&, const AppendAccepted&) = default;
};

// The follower has no entry at `previous_index` with the requested term. `hint` is the last
// position at which its log could still match the leader's, so the leader need not try a later one
// (dissertation 3.5, "the fast back-up").
struct AppendRejected {
  Index previous_index;
  LogPosition hint;
  // As in AppendAccepted.
  Round round;
  Duration promise{};
  Instant sent{};

  friend bool operator==(const AppendRejected&, const AppendRejected&) = default;
};

// A round that may overtake entries, and so says nothing about the log (heartbeats.h). Versions up
// to 0.4.0 know neither this message nor the next three.
struct Heartbeat {
  Round round;
  // As in AppendEntries.
  Duration timeout{};
  // The time since the leader last heard this follower.
  Duration silence{};
  // As in AppendEntries.
  bool allows_short_promise = false;

  friend bool operator==(const Heartbeat&, const Heartbeat&) = default;
};

struct HeartbeatReply {
  // As in AppendAccepted.
  Round round;
  Duration promise{};
  Instant sent{};
  // More bytes of a large message from the leader have arrived since the last reply.
  bool receiving = false;

  friend bool operator==(const HeartbeatReply&, const HeartbeatReply&) = default;
};

// Measures the link to a voter, and asks for its wall clock. Its term is zero, like that of a Pong.
struct Ping {
  Instant sent{};

  friend bool operator==(const Ping&, const Ping&) = default;
};

// How well a voter would lead (core/replica/policy/placement.h).
struct Fitness {
  static constexpr Duration kLongest = 60s;

  std::uint32_t priority = 0;
  // How late its timers usually are.
  Duration lag{};
  Duration sync_time{};
  // Its round trip to the nearest quorum; kLongest if no quorum answers it over open paths.
  Duration distance{};
  // It has handed leadership over, and does not want it back yet.
  bool rests = false;
  // The number of voters that do not answer its pings, or whose paths are blocked.
  std::uint32_t unreached = 0;

  friend bool operator==(const Fitness&, const Fitness&) = default;
};

struct Pong {
  Instant echo{};  // Ping::sent
  Fitness fitness{};
  Duration unix_time{};  // by the sender's own wall clock; zero if unknown
  // How much longer the sender takes its path to the receiver for blocked (blocked_paths.h).
  Duration blocked_for{};

  friend bool operator==(const Pong&, const Pong&) = default;
};

// A follower asks for the commit index, for reads that have already arrived (dissertation 6.4). A
// `context` is never used twice in a boot.
struct ReadIndexRequest {
  std::uint64_t context = 0;
  // The leader may answer from its lease, without asking a quorum.
  bool lease = false;

  friend bool operator==(const ReadIndexRequest&, const ReadIndexRequest&) = default;
};

// An index that covers everything that was committed before the request was sent. If `by_lease`,
// this holds only while clocks stay within their maximum drift.
struct ReadIndexReply {
  std::uint64_t context = 0;
  Boot requester_boot;
  Index read_index;
  bool by_lease = false;

  friend bool operator==(const ReadIndexReply&, const ReadIndexReply&) = default;
};

// A part of a snapshot, for a follower that needs entries which were compacted (dissertation 5.3).
// The caller of Replica::step reads `chunk` from the snapshot file.
struct InstallSnapshot {
  SnapshotFile file;
  std::uint64_t offset = 0;
  Bytes chunk{};

  friend bool operator==(const InstallSnapshot&, const InstallSnapshot&) = default;
};

// The follower has received this many bytes of the snapshot; they may not be durable yet. It sends
// an AppendAccepted once the snapshot is installed.
struct SnapshotAccepted {
  LogPosition position;
  std::uint64_t received_bytes = 0;
  // Whether the part that this answers began after `received_bytes`, so that an earlier one is
  // missing. Nullopt counts as false.
  std::optional<bool> gap{};

  friend bool operator==(const SnapshotAccepted&, const SnapshotAccepted&) = default;
};

// The leader asks a voter that has its whole log to campaign immediately (dissertation 3.10).
struct TimeoutNow {
  // An operator has named the receiver.
  bool chosen = false;

  friend bool operator==(const TimeoutNow&, const TimeoutNow&) = default;
};

// A server that cannot vote and hears no leader asks whether it is still a member.
struct MembershipQuery {
  friend bool operator==(const MembershipQuery&, const MembershipQuery&) = default;
};

// The answer to any message from a removed server. `configuration_index` is the index of the
// sender's newest committed configuration, which does not list the receiver. If the receiver was
// admitted before that index, its removal is permanent.
struct NotMember {
  Index configuration_index;

  friend bool operator==(const NotMember&, const NotMember&) = default;
};

// A question that the leader answers itself, without a log entry, after confirming that it still
// leads. The payload is opaque here, like a command's.
struct Query {
  Bytes payload;

  friend bool operator==(const Query&, const Query&) = default;
};
inline constexpr std::size_t kQueryBytesMost = 256;

// A request that only the leader can carry out: a client's command or query, or an administrator's
// request.
using Proposal = LargeVariant<Command, Query, AdminRequest>;
// Returns the size of the command's payload; zero if the proposal is not a command.
std::size_t command_bytes(const Proposal& proposal);

// A proposal that a server forwards to the leader. A `sequence` is never used twice in a boot of
// the sender. The request is valid for one boot and term of the leader. A deposed leader answers
// kNotApplied if it is certain that it never accepted the request; otherwise it ignores the
// message.
struct ForwardRequest {
  std::uint64_t sequence = 0;
  Boot leader_boot;
  Term leader_term;
  Proposal proposal{};
  // The caller of a query or an administrator's request. A command contains its own.
  Caller caller{};
  // Commands with the same number keep their order. Zero from older versions.
  std::uint64_t connection = 0;
  // Asks the leader to refuse the earlier request with this `sequence`, if that still waits. The
  // proposal is an empty query, so an older version takes this for a duplicate, or for invalid.
  bool withdraws = false;

  friend bool operator==(const ForwardRequest&, const ForwardRequest&) = default;
};

// A follower reports to its leader the digest of its state at a point that the leader has published
// in the log (core/replica/upkeep/digest_agreement.h).
struct DigestReport {
  Index index;
  std::uint64_t digest = 0;
  // The state may be a copy of another server's (ReplicaState::may_be_copy).
  bool may_be_copy = false;

  friend bool operator==(const DigestReport&, const DigestReport&) = default;
};

enum class ForwardOutcome : std::uint8_t {
  kApplied,        // the leader has processed the request; `result` is the answer
  kNotApplied,     // certainly never applied
  kOverloaded,     // never applied: the leader is overloaded
  kShortOfDisk,    // never applied: too many disks are nearly full
  kUnknown,        // may or may not be applied
  kDenied,         // the caller lacks a right; `result` names it
  kShortOfMemory,  // never applied: the memory of too many servers is nearly full
};

struct ForwardReply {
  Boot requester_boot;
  std::uint64_t sequence = 0;
  ForwardOutcome outcome = ForwardOutcome::kUnknown;
  // The encoded answer to a command or query, or the answer to an administrator's request.
  std::variant<Bytes, AdminAnswer> result{};

  friend bool operator==(const ForwardReply&, const ForwardReply&) = default;
};

using MessageBody =
    LargeVariant<RequestVote, VoteReply, AppendEntries, AppendAccepted, AppendRejected,
                 InstallSnapshot, SnapshotAccepted, ReadIndexRequest, ReadIndexReply, TimeoutNow,
                 MembershipQuery, NotMember, ForwardRequest, ForwardReply, DigestReport, Heartbeat,
                 HeartbeatReply, Ping, Pong>;

struct Message {
  Peer from;
  Boot from_boot;
  // Other incarnations of the receiver ignore the message: they may have used the same boot,
  // sequence and context numbers for different requests.
  Peer to;
  // The sender's current term.
  Term term;
  MessageBody body;

  friend bool operator==(const Message&, const Message&) = default;
};

// Returns whether a correct sender could have sent the message. If not, the caller drops it. `own`
// is the receiver's term.
bool well_formed(const Message& message, Term own);

// Maximum size of a command's payload. A message has room for one such command.
inline constexpr std::size_t kCommandBytesMost = 4 << 20;

}  // namespace anchor::raft
