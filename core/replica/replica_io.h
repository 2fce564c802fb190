#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/large_variant.h"
#include "core/base/strong.h"
#include "core/base/time.h"
#include "core/kv/commands/command.h"
#include "core/kv/commands/lease_query.h"
#include "core/kv/store/recompression.h"
#include "core/kv/store/store.h"
#include "core/raft/raft.h"
#include "core/raft/types/step.h"
#include "core/raft/upkeep/mending.h"
#include "core/replica/locks/lock_request.h"

// The inputs and the output of a replica's step.
namespace anchor {

// --- Inputs -----------------------------------------------------------------------------------

struct RequestIdTag;
// Identifies a client's request; never used twice in a process.
using RequestId = Strong<RequestIdTag>;

struct PeerMessage {
  raft::Message message;
};

// How new the data of a read must be. A linearizable read returns the state at an instant between
// the read's arrival and its answer. A lease read does the same only while clocks stay within their
// maximum drift (raft::Options); the leader then need not ask a quorum. A stale read returns this
// replica's state immediately, with an upper bound for its age.
enum class Consistency : std::uint8_t { kLinearizable, kLease, kStale };

struct AllLeases {};
// The users and roles. The caller needs `right`.
struct AccessState {
  kv::Right right = kv::Right::kRoot;
};

// A transaction that only reads (kv::only_reads). Its outcome is WriteApplied.
using ReadTransaction = std::shared_ptr<const kv::Transaction>;

struct Read {
  // A key, a range of keys, the caller's leases, the users and roles, or a transaction.
  std::variant<std::string, kv::KeyRange, AllLeases, AccessState, ReadTransaction> of;
  Consistency consistency = Consistency::kLinearizable;
  // For a stale read: if the data may be older than this, the read is served as a linearizable one.
  std::optional<Duration> max_staleness{};
  // The state must have reached this revision, because the client has already seen it.
  kv::Revision min_revision{};
  // Reads the state at this revision; nullopt means the current state.
  std::optional<kv::Revision> at_revision{};
  // The receiver of the answer examines up to this many keys of the range before the next step.
  std::uint64_t examined_keys = 0;
  // It suffices that the caller may read a part of the range. See RangeRead::readable.
  bool accepts_parts = false;
};

using RequestBody =
    LargeVariant<kv::Command, Read, kv::LeaseQuery, AcquireLock, ReleaseLock, raft::AdminRequest>;

// A request from a client of this node. It is answered exactly once, at the latest when `deadline`
// has passed.
struct ClientRequest {
  RequestId id;
  Instant deadline;
  RequestBody body;
  Caller caller{};
  // The dictionary of the command's compressed values; null if it has none.
  kv::SharedDictionary dictionary{};
};

// The client of this request has disconnected. The request is still answered, but no lock is
// acquired for it, and it is dropped unless it may be in a log or may release a lock.
struct ClientGone {
  RequestId id;
  // The client has closed only its own side, perhaps. The request is dropped only if it waits long.
  bool may_listen = false;
};

// Whether any client watches keys on this server. A new replica assumes that none does.
struct Watched {
  bool by_any = false;
};

// The batch `id` and all batches before it are durable.
struct Persisted {
  raft::WriteId id;
};

// The transport lost its connection to the peer; messages in flight may be lost.
struct PeerUnreachable {
  raft::ServerId peer;
};

// The peer's host has refused a new connection, and this server has none to the peer.
struct PeerRefused {
  raft::ServerId peer;
};

// More bytes of a message from the peer have arrived, but no message has ended for a second.
struct PeerMessageGrows {
  raft::ServerId peer;
};

// A connection to or from the peer was given up, because this server's data did not get through.
struct PeerTimedOut {
  raft::ServerId peer;
};

// The connection of another member's process was accepted, or has ended.
struct PeerConnected {
  raft::ServerStart start;
};
struct PeerDisconnected {
  raft::ServerStart start;
};

// A member refuses this process: the member's records show that this server once had newer data
// than it started with (core/raft/upkeep/member_records.h).
struct RefusedAsOutdated {};

// A restored or recovered cluster has replaced this one (raft::Raft::cluster_replaced).
struct ClusterReplaced {};

// The disk has become nearly full, or has enough free space again. On a nearly full disk, the
// remaining space is reserved for operations that free space. A new replica assumes enough space.
struct DiskRoom {
  bool short_of_disk = false;
};

// How full this server's memory is. A new replica assumes that it is ample.
enum class MemoryRoom : std::uint8_t {
  kAmple,
  kTight,  // a leader drops the history
  kShort,  // writes that need space are refused, unless a quorum has more room
};
// The last two begin when objects take this share of the memory limit.
inline constexpr std::uint64_t kTightMemoryPercent = 65;
inline constexpr std::uint64_t kShortMemoryPercent = 70;

// The stored size of data that the member with the least memory can hold. Values are not expanded
// beyond it.
struct SmallestMemory {
  std::uint64_t holds_bytes = UINT64_MAX;
};

// The Unix time of this step. Send it at the start, and when the system's clock was set. See
// WallClocks.
struct WallClock {
  Duration since_epoch{};
};

// The result of a read in `Output::log_reads`.
struct EntriesRead {
  raft::LogRead read;
  std::vector<raft::Entry> entries;
};

// A member asks for help with its damaged data (core/repair/repair.h).
struct PeerDamaged {
  raft::ServerId peer;
  bool certainly = true;  // false: it only doubts its last commit
};

// The process is stopping, and refuses its clients' requests from now on. Send it again for the
// last step, which then also stores data that would otherwise be stored later.
struct Stopping {};

// An operator requests a snapshot of the current state. If a snapshot is being saved, the requested
// one follows it.
struct SnapshotAsked {};
// An operator wants the applied entries up to this one, and older snapshots, removed from the disk.
struct PurgeAsked {
  raft::Index last{UINT64_MAX};
};
// A leader is to drop the changes of the revision that the last compaction has named. They stay for
// watches, and with them the values that they have deleted.
struct TrimAsked {};
// The next batch is to replace the log's file by a smaller one.
struct ShrinkAsked {};
// The last `Output::snapshot_save` was not saved, perhaps for lack of disk space, and another try
// may succeed now. The replica returns its current state, as soon as it serves.
struct SnapshotRetry {};

// The snapshot requested by `Output::snapshot_save` is durable.
struct SnapshotSaved {
  raft::SnapshotFile file;
};
// The first `received_bytes` bytes of the snapshot that the leader sends are written.
struct SnapshotWritten {
  raft::SnapshotFile file;
  std::uint64_t received_bytes = 0;
  std::uint64_t offset = 0;  // of the part, which was ignored unless it was the next one
};
// A snapshot from the leader is complete and durable; the other fields are its contents.
struct SnapshotReceived {
  raft::SnapshotFile file;
  raft::Log::Configured configuration;
  kv::Store store;
};

// The result of `Output::compression_job`.
struct CompressionJobDone {
  std::optional<kv::Command> command{};  // nullopt if there is nothing to gain
  std::optional<std::string> next{};     // as in kv::RecompressionStep
};

using Input =
    LargeVariant<PeerMessage, ClientRequest, ClientGone, Persisted, PeerUnreachable, PeerConnected,
                 PeerDisconnected, RefusedAsOutdated, DiskRoom, MemoryRoom, EntriesRead, Stopping,
                 SnapshotAsked, PurgeAsked, TrimAsked, ShrinkAsked, SnapshotSaved, SnapshotWritten,
                 SnapshotReceived, ClusterReplaced, SnapshotRetry, raft::DiskDamage, PeerDamaged,
                 WallClock, CompressionJobDone, SmallestMemory, PeerTimedOut, PeerMessageGrows,
                 PeerRefused, Watched>;

// --- Output -----------------------------------------------------------------------------------

// The write was committed and applied, and this is the store's answer.
struct WriteApplied {
  kv::CommandResult result;
};
// The key's item in the state that was read; null if the key did not exist.
struct ReadDone {
  kv::ItemRef item;
  kv::Revision revision;
  raft::Index applied_index;
  // Set only for a stale read: the state includes everything that was committed longer ago than
  // this. Nullopt if the age is unknown.
  std::optional<Duration> age{};
};
// The same for a range of keys.
struct RangeRead {
  kv::RangeView view;
  kv::Revision revision;
  raft::Index applied_index;
  std::optional<Duration> age{};
  // With Read::accepts_parts: only the keys in these parts of the view may be shown.
  std::vector<kv::KeyRange> readable{};
};
struct LeasesRead {
  kv::Leases leases;
  kv::Revision revision;
  raft::Index applied_index;
  // If set, only the leases of this user may be shown.
  std::optional<UserId> owner{};
  kv::Access access{};  // for the names of the owners
};

struct AccessRead {
  kv::Access access;
  std::uint64_t feature_level = 0;
  Caller caller;
};
// The requested revision was compacted.
struct RevisionCompacted {
  kv::Revision oldest;  // the oldest revision that can still be read
  kv::Revision revision;
  raft::Index applied_index;
  std::optional<Duration> age{};
};
// The requested revision does not exist yet. The leader has confirmed that this replica's state was
// new enough to tell.
struct RevisionInFuture {
  kv::Revision revision;
  raft::Index applied_index;
};
enum class Refusal : std::uint8_t {
  kNoLeader,
  kOverloaded,
  kShortOfDisk,      // the write may need space, and no quorum has free disk space
  kShortOfMemory,    // the same for memory
  kStateDistrusted,  // this replica's state may be wrong (Replica::serves)
  kAgeUnknown,       // a stale read found nothing, perhaps because the data is old
};
// The request was certainly not applied, and never will be.
struct NotApplied {
  Refusal reason;
};
// The write may or may not be applied, now or later.
struct OutcomeUnknown {};
// The answer to a lease query. The leader has confirmed that it still led after the query arrived.
// If the query was a renewal, the lease's full TTL restarted after the query arrived.
struct LeaseQueryDone {
  kv::LeaseAnswer answer;
};
// The answer to an administrator's request.
struct AdminDone {
  raft::AdminAnswer answer;
};
using Outcome = LargeVariant<WriteApplied, ReadDone, RangeRead, LeasesRead, RevisionCompacted,
                             RevisionInFuture, LeaseQueryDone, LockAnswer, NotApplied,
                             OutcomeUnknown, AdminDone, AccessRead, kv::Denied>;

// Returns the right that the request's caller lacks; null if the outcome is not such a refusal.
inline const kv::Denied* denial_in(const Outcome& outcome) {
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  return applied != nullptr ? std::get_if<kv::Denied>(&applied->result)
                            : std::get_if<kv::Denied>(&outcome);
}

inline bool refuses_share(const Outcome& outcome) {
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  return applied != nullptr && kv::refuses_share(applied->result);
}

// Returns whether the replica has refused the request, or does not know its outcome.
inline bool has_no_result(const Outcome& outcome) {
  return std::holds_alternative<NotApplied>(outcome) ||
         std::holds_alternative<OutcomeUnknown>(outcome);
}

// A transaction whose kv::Origin names this process, and the store's revision after it.
struct OwnTransaction {
  RequestId id;
  kv::Revision revision;
};

struct Reply {
  RequestId id;
  Outcome outcome;
  std::uint64_t work = 0;  // as in kv::Cost
  Duration queued{};       // how long it has waited for its turn on this server
};

// The current state, to be saved as a snapshot. Copying it is cheap.
struct SnapshotSave {
  raft::LogPosition position;
  raft::Log::Configured configuration;
  kv::Store store;
};

// Work for a leader that needs a compressor (core/kv/store/recompression.h): to train a dictionary,
// or to compress the next values again.
struct CompressionJob {
  kv::Store store;
  std::optional<std::string> recompress_from{};  // nullopt: train
  kv::Expansion expansion = kv::Expansion::kAsNeeded;
};

// What the caller must do after a step, `persist` first:
//  - `persist`: write as one atomic batch, in the order of the steps. Several may be joined.
//  - `messages`: may be sent immediately. A leader's AppendEntries are sent before its own disk has
//    the entries.
//  - `messages_after_persist`: send each when the batch that it names is durable.
//  - `replies`: send to the clients. Writes are answered only after they are committed and applied.
//  - `log_reads`: read the entries up to the first missing or damaged one, and pass in EntriesRead.
//  - `snapshot_save`: write, then pass in SnapshotSaved.
//  - `snapshot_chunks`: read and send.
//  - `snapshot_parts`: write each after the part before it, then pass in SnapshotWritten; after the
//    last part verify the file and pass in SnapshotReceived. If the file is damaged, delete it and
//    pass in SnapshotWritten with zero bytes. A part of another file starts a new transfer.
//  - `snapshots_kept`: delete all other snapshots.
//  - `compression_job`: carry out beside the loop, then pass in CompressionJobDone.
//  - `events`: report to the operator.
struct Output : raft::Output {
  std::vector<Reply> replies;
  std::optional<SnapshotSave> snapshot_save{};
  std::optional<CompressionJob> compression_job{};
};

// Holds the messages of a step's `messages_after_persist` until the disk has the batches on which
// they depend.
class DeferredMessages {
 public:
  // Call when the batch `id` and all batches before it are durable. Returns the messages that may
  // be sent now, in the order in which they were held.
  std::vector<raft::Message> durable(raft::WriteId id) {
    durable_ = id;
    return release();
  }

  // Holds the messages, and returns those that may be sent already: their batch may have become
  // durable before the step that produced them.
  std::vector<raft::Message> hold(std::vector<raft::DeferredMessage> messages) {
    for (raft::DeferredMessage& deferred : messages) held_.push_back(std::move(deferred));
    return release();
  }

  // Call when the process restarts, because batches are then numbered from the start again.
  void clear() { *this = {}; }

 private:
  std::vector<raft::Message> release() {
    std::vector<raft::Message> released;
    std::erase_if(held_, [&](raft::DeferredMessage& deferred) {
      if (deferred.after > durable_) return false;
      released.push_back(std::move(deferred.message));
      return true;
    });
    return released;
  }

  raft::WriteId durable_;
  std::vector<raft::DeferredMessage> held_;
};

}  // namespace anchor
