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

// Returns the newest state of the two copies, or an error if it may be lost or the copies
// contradict each other.
Result<codec::StableState> newest_state(const StoredMember& stored) {
  const auto missing = [](const std::string& what) -> std::unexpected<Error> {
    return failure(what + " is missing");
  };
  const Result<codec::StableState> database = stored.stable_state
                                                  ? codec::decode_stable_state(*stored.stable_state)
                                                  : Result<codec::StableState>(missing("it"));
  const Result<HardStateFile> file = stored.hard_state_file
                                         ? read_hard_state_file(*stored.hard_state_file)
                                         : Result<HardStateFile>(missing("it"));
  if (!database && !file) {
    return refusal("both copies of the term and vote are lost: raft.db: " +
                   database.error().message + "; hardstate: " + file.error().message);
  }
  if (!file) return *database;
  // The database was readable up to this point, so only this value is damaged. But then the file
  // must certainly hold the newest state.
  if (!database && file->other_damaged) {
    return refusal("the newest term and vote may be lost: raft.db: " + database.error().message +
                   "; hardstate: one of two copies is damaged");
  }
  if (!database) return file->state;

  if (database->cluster_id != file->state.cluster_id || database->self != file->state.self) {
    return refusal("raft.db and hardstate belong to different members");
  }
  if (older(*database, file->state)) {
    return refusal("the end of the log is unknown: raft.db (" + describe(*database) +
                   ") is older than hardstate (" + describe(file->state) +
                   "), so acknowledged entries may be missing");
  }
  const raft::HardState& a = database->hard_state;
  const raft::HardState& b = file->state.hard_state;
  if (a.term == b.term && b.vote && a.vote != b.vote) {
    return refusal("raft.db and hardstate hold different votes of term " +
                   std::to_string(a.term.value()));
  }
  return *database;
}

// Verifies each record, and that there is no gap between them.
Result<std::vector<raft::Entry>> read_records(const StoredMember& stored,
                                              const codec::StableState& state) {
  std::vector<raft::Entry> entries;
  entries.reserve(stored.records.size());
  for (const StoredRecord& record : stored.records) {
    const std::string number = std::to_string(record.index.value());
    if (!entries.empty() && record.index != entries.back().index.next()) {
      return refusal("entry " + std::to_string(entries.back().index.next().value()) +
                     " of the log is missing: entry " + number + " is in its place");
    }
    Result<raft::Entry> entry =
        codec::decode_log_record(state.cluster_id, record.index, record.bytes);
    if (!entry) {
      return refusal("entry " + number + " of the log is damaged: " + entry.error().message);
    }
    if (!entries.empty() && entry->term < entries.back().term) {
      return refusal("entry " + number + " of the log has a term below its predecessor's");
    }
    if (entry->term > state.hard_state.term) {
      return refusal("entry " + number + " of the log has term " +
                     std::to_string(entry->term.value()) + ", but the node has only reached term " +
                     std::to_string(state.hard_state.term.value()));
    }
    entries.push_back(*std::move(entry));
  }
  return entries;
}

// Restores the log that continues the snapshot. Entries that the snapshot covers are kept for
// followers. A leader's snapshot may end after this log or belong to a different one; then all
// records are obsolete.
Result<void> continue_snapshot(const Snapshot& snapshot, std::vector<raft::Entry> entries,
                               RecoveredMember& member) {
  const raft::LogPosition end = snapshot.meta.position;
  raft::Recovered& raft = member.raft;
  // The snapshot came in a term that was not durable yet. So this server has not voted in that
  // term, nor told other servers of it.
  if (end.term > raft.hard_state.term) {
    raft.hard_state.term = end.term;
    raft.hard_state.vote.reset();
  }
  raft.base = end;
  raft.base_configuration = snapshot.meta.configuration;
  raft.base_configuration_index = snapshot.meta.configuration_index;
  if (entries.empty()) return {};
  if (entries.front().index > end.index.next()) {
    return refusal("entries " + std::to_string(end.index.next().value()) + " to " +
                   std::to_string(entries.front().index.previous().value()) +
                   " are missing: the log begins after them, and the newest undamaged snapshot "
                   "ends before them");
  }
  if (entries.front().index == end.index.next()) {
    raft.entries = std::move(entries);
    return {};
  }
  const bool reaches = entries.back().index >= end.index;
  const auto at_end = entries.begin() + (reaches ? end.index - entries.front().index : 0);
  if (!reaches || at_end->term != end.term) {
    member.records_obsolete = true;
    return {};
  }
  raft.base = {entries.front().index, entries.front().term};
  entries.erase(entries.begin());
  raft.entries = std::move(entries);
  return {};
}

Result<RecoveredMember> recover_log(const StoredMember& stored, SnapshotFiles& snapshots) {
  Result<codec::StableState> state = newest_state(stored);
  if (!state) return std::unexpected(state.error());
  if (!stored.write_ahead_damage.empty())
    return refusal(stored.write_ahead_damage + ", so acknowledged entries may be missing");
  Result<std::vector<raft::Entry>> entries = read_records(stored, *state);
  if (!entries) return std::unexpected(entries.error());
  Result<RecoveredSnapshots> found = recover_snapshots(snapshots, state->cluster_id);
  if (!found) return std::unexpected(found.error());

  RecoveredMember member;
  member.raft.cluster_id = state->cluster_id;
  member.raft.self = state->self;
  member.raft.boot = state->boot.next();
  member.raft.hard_state = state->hard_state;
  member.raft.contradicted = stored.contradicted;
  member.raft.features = stored.features;
  member.raft.snapshots.assign(found->files.rbegin(), found->files.rend());
  member.damaged_snapshots = std::move(found->damaged);
  // If the records are damaged, the leader's will replace them.
  if (stored.member_records) {
    auto records = codec::decode_member_records(state->cluster_id, *stored.member_records);
    if (records) member.raft.member_records = *std::move(records);
  }
  if (found->newest) {
    const Result<void> continued = continue_snapshot(*found->newest, *std::move(entries), member);
    if (!continued) return std::unexpected(continued.error());
    member.store = std::move(found->newest->store);
    return member;
  }
  if (!entries->empty() && entries->front().index != raft::Index(1)) {
    return refusal("the log begins with entry " + std::to_string(entries->front().index.value()) +
                   ", and no undamaged snapshot contains the entries before it");
  }
  if (stored.membership) {
    auto membership = codec::decode_membership(state->cluster_id, *stored.membership);
    if (!membership) {
      return refusal("the list of members is damaged: " + membership.error().message);
    }
    member.raft.base_configuration = *std::move(membership);
  }
  member.raft.entries = *std::move(entries);
  return member;
}

constexpr std::string_view kRefusalAdvice =
    ". This server cannot continue as this member. If the undamaged files still exist, put them "
    "back. Otherwise remove the member from its cluster, empty the data directory and start the "
    "server with --peers: it joins again and fetches all data";

}  // namespace

// A member cannot repair itself from its own data, and must not continue: an entry that it lost may
// have been acknowledged, and after losing a vote it may vote twice.
std::unexpected<Error> refusal(const std::string& what) {
  return failure(what + std::string(kRefusalAdvice));
}

std::string cause_of(const Error& error) {
  return error.message.substr(0, error.message.find(kRefusalAdvice));
}

Result<RecoveredMember> recover(const StoredMember& stored, SnapshotFiles& snapshots) {
  Result<RecoveredMember> member = recover_log(stored, snapshots);
  if (!member || !stored.commit_index) return member;
  raft::Recovered& raft = member->raft;
  // If the index is damaged, this server learns only later which entries are committed.
  const auto committed = decode_commit_index(raft.cluster_id, *stored.commit_index);
  if (!committed) return member;
  const raft::Index last = raft.base.index + raft.entries.size();
  if (*committed > last) {
    return refusal("entries " + std::to_string(last.next().value()) + " to " +
                   std::to_string(committed->value()) +
                   " are missing: they were committed, and the log ends before them");
  }
  raft.commit_index = *committed;
  return member;
}

Result<void> check_members_known(const raft::Recovered& recovered) {
  const bool in_log = std::ranges::any_of(recovered.entries, [](const raft::Entry& entry) {
    return std::holds_alternative<raft::SharedConfiguration>(entry.payload);
  });
  if (in_log || recovered.base_configuration != nullptr) return {};
  return refusal("the list of members is missing: no entry of the log and no snapshot contains it");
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
  return {.cluster_id = recovered.cluster_id,
          .self = recovered.self,
          .boot = recovered.boot,
          .hard_state = recovered.hard_state};
}

}  // namespace anchor::storage
