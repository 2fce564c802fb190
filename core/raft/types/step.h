#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/large_variant.h"
#include "core/raft/types/log_outline.h"
#include "core/raft/types/message.h"
#include "core/raft/types/raft_types.h"

namespace anchor::raft {

// What a server must know about its cluster's features at its next start, before it has applied its
// log (core/replica/features.h).
struct FeatureNote {
  std::uint64_t level = 1;
  // An applied index at or after the last change of users and roles; zero if access control is off.
  Index access_index{};
  friend bool operator==(const FeatureNote&, const FeatureNote&) = default;
};

// One atomic batch for the disk. Batches are written in the order of their ids. First the log is
// cut from `truncate_from` on. Entries up to `compact_to` are obsolete and may be deleted lazily.
// If `resets_log` is set, a snapshot has replaced the log, and this batch must delete all stored
// entries. Then `entries` are appended: they are contiguous and follow the end of the log. All
// entries up to `commit_index` are committed, and are in the log or in a snapshot once the batch is
// written.
struct PersistBatch {
  WriteId id;
  std::optional<HardState> hard_state{};
  std::optional<Index> truncate_from{};
  std::optional<Index> compact_to{};
  bool resets_log = false;
  std::optional<Index> commit_index{};
  std::vector<Entry> entries{};
  // Replaces the stored records. They do not depend on the rest of the batch.
  std::optional<std::vector<MemberRecord>> member_records{};
  // Replaces the stored value of Recovered::contradicted.
  std::optional<bool> contradicted{};
  // The log's file should return its unused space to the file system.
  bool shrink = false;
  // Replaces the stored value of Recovered::features.
  std::optional<FeatureNote> features{};
  // If not null: the newest configuration. A server whose log is lost asks these members for help.
  SharedConfiguration members{};
  // The files of the hard state and of the newest writes are damaged, and must be written anew.
  bool renews_small_files = false;
  // The log's file is damaged, and a new one must replace it. The batch then has all that is stored
  // except for the hard state: `entries` is the whole log after `compact_to`.
  bool rewrites_log = false;
};

// A message that must not be sent before the batch `after`, and so every earlier one, is durable.
struct DeferredMessage {
  WriteId after;
  Message message;
};

// A message to send after the caller has read its chunk, at most `max_bytes`, from the snapshot.
struct SnapshotChunk {
  Message message;  // an InstallSnapshot
  std::uint64_t max_bytes = 0;
};

// A request to read entries from the disk (log_reads.h).
struct LogRead {
  ServerId follower;
  Index first;
  Index last;
};

// Events for the operator, with their reasons.
struct CampaignStarted {
  Term term;  // the term campaigned for
  bool pre_vote = false;
  std::string reason;
};
struct BecameLeader {
  Term term;
  std::vector<ServerId> votes;  // the voters that elected it, itself included
};
struct LostLeadership {
  Term term;
  std::string reason;
};
struct FollowsLeader {
  Term term;
  ServerId leader;
};
struct LeaderLost {
  Term term;
  std::string reason;
};
struct ConfigurationAppended {
  Term term;
  Index index;
  std::string change;  // a description
};
struct TransferStarted {
  Term term;
  ServerId target;
  std::string reason;
};
struct TransferFailed {
  Term term;
  ServerId target;
};
// This server was removed from the cluster for good.
struct Removed {
  Term term;
  Index configuration_index;  // of a committed configuration that no longer lists it
};
struct SnapshotSent {
  Term term;
  LogPosition position;
  ServerId follower;
  bool installed = false;  // false: the transfer has just begun
};
// A follower has received the whole snapshot twice, and found it damaged each time.
struct SnapshotDistrusted {
  Term term;
  LogPosition position;
};
struct SnapshotInstalled {
  Term term;
  LogPosition position;
};
struct SnapshotTaken {
  Term term;
  SnapshotFile file;
};
struct LogCompacted {
  Term term;
  Index base;
};
// An entry could not be read from the disk.
struct LogDamaged {
  Term term;
  Index index;
};
// The log has all entries again that this server may have acknowledged (election.h).
struct LogEndKnown {
  Term term;
  Index index;
};
// Space left in the log: kScarce above half of Options::log_bytes, kNone above that limit.
enum class LogRoom : std::uint8_t { kAmple, kScarce, kNone };
// This leader has started or stopped delaying or refusing writes because of the size of its log.
struct LogRoomChanged {
  Term term;
  LogRoom room{};
  std::uint64_t bytes = 0;
  std::vector<ServerId> kept_for{};  // followers that have yet to catch up
};
// This leader has started or stopped refusing writes that need space. It refuses them while no
// quorum of voters has free disk space.
struct DiskRoomChanged {
  Term term;
  bool enough = true;
  std::vector<ServerId> short_of_disk{};  // voters
};
// The same for memory.
struct MemoryRoomChanged {
  Term term;
  bool enough = true;
  std::vector<ServerId> short_of_memory{};  // voters
};
// This server has freed its state, because the leader's snapshot does not fit into memory beside
// it. It serves no clients until that snapshot is installed.
struct StateDropped {
  Term term;
};
// This server's state differs from the majority's, or there is no majority. It serves no clients.
struct StateDistrusted {
  Term term;
  Index index;  // at which this was noticed
  std::string reason;
};
// This server's state matches the majority's again.
struct StateTrusted {
  Term term;
  Index index;
};
// The leader has proposed to raise the feature level of old data.
struct LevelRaised {
  Term term;
  std::uint64_t from = 0;
  std::uint64_t to = 0;
};
// A leader's log differs from this server's at a committed entry, so acknowledged writes are
// missing in one of the two histories. This server serves no clients and does not campaign.
struct HistoriesContradict {
  Term term;
  ServerId leader;
  LogPosition own;
  Term other_term;  // of the leader's entry at that index
};
// What an operator should do after HistoriesContradict.
inline constexpr std::string_view kContradictionAdvice =
    "Keep a copy of this server's directory. If the cluster has a leader, remove this server from "
    "the cluster, empty the directory and start it again with --peers and without "
    "--bootstrap-expect. If the cluster has no "
    "leader, see 'Restored and copied directories' in docs/operate/emergencies.md";

// What an operator should do if too many servers are damaged to elect a leader.
inline constexpr std::string_view kMajorityDamagedAdvice =
    "If a majority is damaged or lost, stop all servers and run 'anchorctl recover'";

using Event =
    LargeVariant<CampaignStarted, BecameLeader, LostLeadership, FollowsLeader, LeaderLost,
                 ConfigurationAppended, TransferStarted, TransferFailed, Removed, SnapshotSent,
                 SnapshotDistrusted, SnapshotInstalled, SnapshotTaken, LogCompacted, LogRoomChanged,
                 LogDamaged, DiskRoomChanged, MemoryRoomChanged, StateDropped, StateDistrusted,
                 StateTrusted, LevelRaised, HistoriesContradict, LogEndKnown>;

// Returns a description in one line, without the term.
std::string describe(const Event& event);
Term term_of(const Event& event);

// What to do after a step. The rules for each field are those of the replica's output
// (core/replica/replica_io.h).
struct Output {
  std::optional<PersistBatch> persist;
  std::vector<Message> messages;
  std::vector<DeferredMessage> messages_after_persist;
  std::vector<LogRead> log_reads{};
  std::vector<SnapshotChunk> snapshot_chunks{};
  std::vector<InstallSnapshot> snapshot_parts{};
  std::optional<std::vector<LogPosition>> snapshots_kept{};
  std::vector<Event> events;
};

// What was on disk when the process started. Requires: entries are contiguous, the first follows
// `released` or else `base`, terms do not fall and none is above `hard_state.term`; with snapshots,
// the newest one is not before `base`, and not after the last entry.
struct Recovered {
  ClusterId cluster_id;
  Peer self;
  // The number of this start, already durable.
  Boot boot;
  HardState hard_state;
  // The position before the first entry, which a snapshot covers; zero without a snapshot.
  LogPosition base;
  // The newest snapshot's configuration, and the index of its entry. Without a snapshot it is
  // null, or the members that a joining server was told.
  SharedConfiguration base_configuration;
  Index base_configuration_index{};
  std::vector<Entry> entries;
  // The snapshots on disk, the newest last.
  std::vector<SnapshotFile> snapshots{};
  std::vector<MemberRecord> member_records{};
  // The random number of this process (ServerStart in message.h). Zero: the process takes no
  // part in the detection of outdated servers.
  std::uint64_t start_number = 0;
  // The stored commit index: the state machine applies the log up to here without a leader. Zero if
  // none was stored. Requires: it is not after the last entry.
  Index commit_index{};
  // An earlier process found that a leader's log contradicts this one (HistoriesContradict).
  bool contradicted = false;
  FeatureNote features{};
  // The part of a long log from `base` up to `entries`, which was left on the disk. Requires: its
  // entries are committed, and the recovered state includes them.
  std::optional<LogOutline> released{};
  // The last verdict on the digests among those entries (Trust::no_majority).
  bool no_majority = false;

  Index snapshot_index() const {
    return snapshots.empty() ? Index() : snapshots.back().position.index;
  }
  Index last_index() const { return (released ? released->last() : base).index + entries.size(); }
  // Returns the newest configuration; null if there is none.
  SharedConfiguration configuration() const;
  // Returns `released`, or an empty outline at the base.
  LogOutline take_outline() {
    if (released) return *std::exchange(released, std::nullopt);
    return {base, {base_configuration_index, base_configuration}};
  }
};

}  // namespace anchor::raft
