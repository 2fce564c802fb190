#include "core/storage/recovery.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "core/codec/frame.h"
#include "core/storage/hard_state_file.h"
#include "proto/record.capnp.h"

namespace anchor::storage {
namespace {

std::string describe(const codec::StableState& state) {
  return "term " + std::to_string(state.hard_state.term.value()) + ", " +
         (state.hard_state.vote ? "voted for " + state.hard_state.vote->id.name() : "no vote") +
         ", boot " + std::to_string(state.boot.value());
}

// Returns whether the database is older than the file "hardstate", although it is written first.
bool older(const codec::StableState& database, const codec::StableState& file) {
  return more_recent(file, database) || file.boot > database.boot;
}

// Returns the state of the file "hardstate", because that of the database is lost. Every message
// waits for both copies, so the file has all terms and votes that were sent, unless it is damaged.
Result<NewestState> from_file_alone(const Result<HardStateFile>& file, const std::string& why) {
  if (!file) {
    return refusal("both copies of the term and vote are lost: " + why +
                   "; hardstate: " + file.error().message);
  }
  if (file->other_damaged) {
    return refusal("the newest term and vote may be lost: " + why +
                   "; hardstate: one of two copies is damaged");
  }
  return NewestState{.state = file->state, .database_damage = why};
}

Result<NewestState> of_different_members(const codec::StableState& database,
                                         const HardStateFile& file, const raft::ServerId& id) {
  const raft::ServerId& of_file = file.state.self.id;
  if (database.self.id == id && of_file != id)
    return NewestState{.state = database, .copy_damage = "hardstate belongs to " + of_file.name()};
  if (database.self.id != id && of_file == id)
    return from_file_alone(file, "raft.db belongs to " + database.self.id.name());
  return refusal("raft.db and hardstate belong to different members" +
                 (of_file == database.self.id ? ""
                                              : ", " + database.self.id.name() + " and " +
                                                    of_file.name() + ", and --id names neither"));
}

struct DecodedRecord {
  raft::Index index;
  Result<raft::Entry> entry;
};

// Passes the records on in their order, and returns the first error. A job decodes the next ones
// meanwhile, which is mostly the work for their checksums.
Result<void> read_decoded(const ReadRecords& read, raft::ClusterId cluster_id, StartJob start_job,
                          const std::function<Result<void>(DecodedRecord&)>& take) {
  constexpr std::size_t kJobBytes = 2 << 20;
  std::vector<StoredRecord> gathered;
  std::size_t gathered_bytes = 0;
  std::vector<DecodedRecord> decoded;
  AwaitJob decoding = [] {};
  Result<void> taken;
  const auto pass_on = [&] {
    decoding();
    std::vector<DecodedRecord> ready = std::exchange(decoded, {});
    gathered_bytes = 0;
    decoding = start_job([&decoded, cluster_id, records = std::exchange(gathered, {})] {
      for (const auto& [index, bytes] : records)
        decoded.push_back({index, codec::decode_log_record(cluster_id, index, bytes)});
    });
    for (auto next = ready.begin(); taken && next != ready.end(); ++next) taken = take(*next);
  };
  const Result<void> ended = read([&](const StoredRecord& record) {
    gathered.push_back(record);
    gathered_bytes += record.bytes.size();
    if (gathered_bytes >= kJobBytes) pass_on();
    return taken;
  });
  // Once for the last job's records, and once for those that no job had yet.
  pass_on();
  pass_on();
  return taken ? ended : taken;
}

// Verifies a record, and that it follows `previous`, if there is such an entry.
Result<raft::Entry> verified_entry(DecodedRecord& record, const codec::StableState& state,
                                   const std::optional<raft::LogPosition>& previous) {
  const auto named = [&] { return "entry " + std::to_string(record.index.value()); };
  if (previous && record.index != previous->index.next()) {
    return refusal("entry " + std::to_string(previous->index.next().value()) +
                   " of the log is missing: " + named() + " is in its place");
  }
  Result<raft::Entry> entry = std::move(record.entry);
  if (!entry) return refusal(named() + " of the log is damaged: " + entry.error().message);
  if (previous && entry->term < previous->term) {
    return refusal(named() + " of the log has a term below its predecessor's");
  }
  if (entry->term > state.hard_state.term) {
    return refusal(named() + " of the log has term " + std::to_string(entry->term.value()) +
                   ", but the node has only reached term " +
                   std::to_string(state.hard_state.term.value()));
  }
  return entry;
}

// Returns the error for a log that begins with `first`, although the snapshot ends earlier.
std::unexpected<Error> gap_before(raft::Index first, raft::Index snapshot) {
  if (snapshot == raft::Index()) {
    return refusal("the log begins with entry " + std::to_string(first.value()) +
                   ", and no undamaged snapshot contains the entries before it");
  }
  return refusal("entries " + std::to_string(snapshot.next().value()) + " to " +
                 std::to_string(first.previous().value()) +
                 " are missing: the log begins after them, and the newest undamaged snapshot "
                 "ends before them");
}

// Restores the log that continues the snapshot at member.raft.base. Entries that the snapshot
// covers are kept for followers. A leader's snapshot may end after this log or belong to a
// different one; then all records are obsolete.
Result<void> recover_entries(const StoredMember& stored, const codec::StableState& state,
                             const LogReplay::Options& options, RecoveredMember& member) {
  raft::Recovered& raft = member.raft;
  const raft::LogPosition snapshot = raft.base;
  if (stored.discarded_index > snapshot.index) {
    return gap_before(stored.discarded_index.next(), snapshot.index);
  }
  LogReplay replay(options, raft, member.store);
  std::optional<raft::LogPosition> previous;
  bool continues = true;
  const auto take = [&](DecodedRecord& record) -> Result<void> {
    raft::Entry entry = TRY(verified_entry(record, state, previous));
    const bool first = !previous;
    previous = {entry.index, entry.term};
    if (first && entry.index > snapshot.index.next())
      return gap_before(entry.index, snapshot.index);
    if (entry.index <= snapshot.index) continues = previous == snapshot;
    if (first && entry.index <= snapshot.index) {
      raft.base = *previous;
    } else if (continues || entry.index <= snapshot.index) {
      replay.add(std::move(entry));
    }
    return {};
  };
  TRY(read_decoded(stored.records, state.cluster_id, options.start_job, take));
  member.records_obsolete = !continues || (!previous && snapshot.index > raft::Index());
  if (continues) {
    replay.finish();
    member.stopped_at = replay.stopped_at();
  } else {
    raft.base = snapshot;
    raft.released.reset();
  }
  return {};
}

void begin_with(Snapshot snapshot, RecoveredMember& member) {
  raft::Recovered& raft = member.raft;
  raft.base = snapshot.meta.position;
  raft.base_configuration = snapshot.meta.configuration;
  raft.base_configuration_index = snapshot.meta.configuration_index;
  // Another server may have sent it, and a crash have come before that was noted.
  if (raft.commit_index < raft.base.index &&
      snapshot.store.settings().has(kv::Capability::kNotedCopies))
    raft.hard_state.may_be_copy = true;
  raft.commit_index = std::max(raft.commit_index, raft.base.index);
  member.store = std::move(snapshot.store);
  // The snapshot came in a term that was not durable yet. So this server has not voted in that
  // term, nor told other servers of it.
  if (raft.base.term > raft.hard_state.term) {
    raft.hard_state.term = raft.base.term;
    raft.hard_state.vote.reset();
  }
}

// The first snapshot of an imported cluster is older than the entry that lets it accept
// certificates for hosts. A server that has joined was told of that entry.
void keep_mode_of_certificates(const StoredMember& stored, raft::Recovered& recovered) {
  const auto told =
      codec::decode_membership(recovered.cluster_id, stored.membership.value_or(Bytes()));
  if (!told || !(*told)->accepts_hosts) return;
  raft::Configuration configuration = *recovered.base_configuration;
  configuration.accepts_hosts = true;
  recovered.base_configuration =
      std::make_shared<const raft::Configuration>(std::move(configuration));
}

// Restores everything but the log's entries.
Result<RecoveredMember> recover_base(const StoredMember& stored, const codec::StableState& state,
                                     SnapshotFiles& snapshots) {
  RecoveredSnapshots found = TRY(recover_snapshots(snapshots, state.cluster_id));
  RecoveredMember member;
  member.raft.cluster_id = state.cluster_id;
  member.raft.self = state.self;
  member.raft.boot = state.boot.next();
  member.raft.hard_state = state.hard_state;
  member.raft.contradicted = stored.contradicted || state.notes.contradicted;
  member.raft.features = stored.features;
  member.raft.snapshots.assign(found.files.rbegin(), found.files.rend());
  member.damaged_snapshots = std::move(found.damaged);
  // If the records are damaged, the leader's will replace them.
  if (stored.member_records) {
    auto records = codec::decode_member_records(state.cluster_id, *stored.member_records);
    if (records) member.raft.member_records = *std::move(records);
  }
  // If the index is damaged, this server learns only later which entries are committed.
  if (stored.commit_index) {
    member.raft.commit_index =
        decode_commit_index(state.cluster_id, *stored.commit_index).value_or(raft::Index());
  }
  if (found.newest) {
    begin_with(*std::move(found.newest), member);
    keep_mode_of_certificates(stored, member.raft);
  } else if (stored.membership) {
    auto membership = codec::decode_membership(state.cluster_id, *stored.membership);
    if (!membership && state.notes.members) membership = state.notes.members;
    if (!membership) {
      return refusal("the list of members is damaged: " + membership.error().message);
    }
    member.raft.base_configuration = *std::move(membership);
  }
  return member;
}

constexpr std::string_view kRefusalAdvice =
    ". This server cannot continue as this member. If the undamaged files still exist, put them "
    "back. Otherwise remove the member from its cluster, empty the data directory and start the "
    "server with --peers: it joins again and fetches all data";

}  // namespace

// An entry that the member has lost may have been acknowledged, and after losing a vote it may vote
// twice.
std::unexpected<Error> refusal(const std::string& what, Error::Kind kind) {
  return failure(what + std::string(kRefusalAdvice), kind);
}

std::string cause_of(const Error& error) {
  return error.message.substr(0, error.message.find(kRefusalAdvice));
}

Result<NewestState> newest_state(const StoredMember& stored) {
  const Result<HardStateFile> file = stored.hard_state_file
                                         ? read_hard_state_file(*stored.hard_state_file)
                                         : failure("it is missing");
  if (!stored.database_damage.empty()) return from_file_alone(file, stored.database_damage);
  const Result<codec::StableState> database = stored.stable_state
                                                  ? codec::decode_stable_state(*stored.stable_state)
                                                  : failure("it is missing");
  if (!database) {
    // The database was readable up to this point, so only this value is damaged.
    auto newest = from_file_alone(file, "raft.db: " + database.error().message);
    if (newest)
      newest->copy_damage = "term and vote in " + std::exchange(newest->database_damage, {});
    return newest;
  }
  if (!file)
    return NewestState{.state = *database, .copy_damage = "hardstate: " + file.error().message};
  if (database->cluster_id != file->state.cluster_id || database->self != file->state.self)
    return of_different_members(*database, *file, stored.expected_id);
  if (older(*database, file->state)) {
    return from_file_alone(file, "the end of the log is unknown: raft.db (" + describe(*database) +
                                     ") is older than hardstate (" + describe(file->state) +
                                     "), so acknowledged entries may be missing");
  }
  const raft::HardState& a = database->hard_state;
  const raft::HardState& b = file->state.hard_state;
  if (a.term == b.term && b.vote && a.vote != b.vote) {
    return refusal("raft.db and hardstate hold different votes of term " +
                   std::to_string(a.term.value()));
  }
  return NewestState{*database};
}

Result<RecoveredMember> recover(const StoredMember& stored, SnapshotFiles& snapshots,
                                const LogReplay::Options& replay) {
  const NewestState newest = TRY(newest_state(stored));
  if (!newest.database_damage.empty()) return refusal(newest.database_damage);
  if (!stored.write_ahead_damage.empty())
    return refusal(stored.write_ahead_damage + ", so acknowledged entries may be missing");
  Result<RecoveredMember> member = recover_base(stored, newest.state, snapshots);
  if (!member) return member;
  member->copy_damage = newest.copy_damage;
  TRY(recover_entries(stored, newest.state, replay, *member));
  if (!member->raft.configuration()) member->raft.base_configuration = newest.state.notes.members;
  const raft::Index last = member->raft.last_index();
  if (member->raft.commit_index > last) {
    return refusal("entries " + std::to_string(last.next().value()) + " to " +
                   std::to_string(member->raft.commit_index.value()) +
                   " are missing: they were committed, and the log ends before them");
  }
  if (stored.damaged_commit && stored.damaged_commit->index > last)
    return refusal(std::string(kLastCommitDamaged) + ", so acknowledged entries may be missing");
  return member;
}

Bytes encode_commit_index(raft::ClusterId cluster_id, raft::Index index) {
  return codec::encode_frame<proto::CommitIndex>(codec::kSmallBodyBytes, [&](auto builder) {
    builder.setClusterId(cluster_id.value());
    builder.setIndex(index.value());
  });
}

Result<raft::Index> decode_commit_index(raft::ClusterId cluster_id, const Bytes& record) {
  return codec::decode_frame<proto::CommitIndex>(
      record, [&](proto::CommitIndex::Reader reader) -> Result<raft::Index> {
        if (reader.getClusterId() != cluster_id.value()) {
          return failure("the record belongs to another cluster");
        }
        return raft::Index(reader.getIndex());
      });
}

codec::StableState stable_state_of(const raft::Recovered& recovered) {
  codec::StableState state{.cluster_id = recovered.cluster_id,
                           .self = recovered.self,
                           .boot = recovered.boot,
                           .hard_state = recovered.hard_state};
  state.update({.id = {},
                .contradicted = recovered.contradicted,
                .features = recovered.features,
                .members = recovered.configuration()});
  return state;
}

}  // namespace anchor::storage
