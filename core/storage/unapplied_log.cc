#include "core/storage/unapplied_log.h"

#include <algorithm>
#include <string>

#include "core/kv/store/entry_note.h"
#include "core/storage/hard_state_file.h"

namespace anchor::storage {
namespace {

// Like salvage(), prefers the database's copy. Without any copy, salvage() fails.
raft::ClusterId stored_cluster_id(const StoredMember& stored) {
  if (const auto state = codec::decode_stable_state(stored.stable_state.value_or(Bytes())))
    return state->cluster_id;
  const auto file = read_hard_state_file(stored.hard_state_file.value_or(Bytes()));
  return file ? file->state.cluster_id : raft::ClusterId();
}

// Replaces each command with an empty entry. Damaged records stay as they are.
ReadRecords without_commands(const ReadRecords& records, raft::ClusterId cluster_id) {
  return [records, cluster_id](const TakeRecord& take) {
    return records([&](const StoredRecord& record) {
      const auto entry = codec::decode_log_record(cluster_id, record.index, record.bytes);
      if (!entry || !std::holds_alternative<raft::Command>(entry->payload)) return take(record);
      const raft::Entry empty{entry->index, entry->term, raft::NoOp{}};
      return take({record.index, codec::encode_log_record(cluster_id, empty)});
    });
  };
}

}  // namespace

Result<UnappliedLog> UnappliedLog::open(StoredMember stored, SnapshotFiles& snapshots) {
  ReadRecords records = stored.records;
  stored.records = without_commands(records, stored_cluster_id(stored));
  Result<Salvaged> data = salvage(std::move(stored), snapshots);
  if (!data) return std::unexpected(data.error());
  return UnappliedLog(*std::move(data), std::move(records));
}

Result<void> UnappliedLog::read(raft::Index first,
                                const std::function<bool(const raft::Entry&)>& take) const {
  const raft::Index last = data_.log.last().index;
  raft::Index next = std::max(first, data_.log.base().index.next());
  if (next > last) return {};
  bool done = false;
  const Result<void> ended = records_([&](const StoredRecord& record) -> Result<void> {
    if (record.index != next) return {};
    const auto entry = codec::decode_log_record(data_.cluster_id, record.index, record.bytes);
    if (!entry) return {};
    done = !take(*entry) || next == last;
    if (done) return failure("done");  // only an error ends the reading
    ++next;
    return {};
  });
  if (done) return {};
  return failure("cannot read entry " + std::to_string(next.value()) +
                 (ended ? "" : ": " + cause_of(ended.error())));
}

Result<void> UnappliedLog::apply_until(const ReplayStop& stop) {
  if (stop.before && *stop.before <= data_.snapshot_index) {
    return failure("cannot stop before entry " + std::to_string(stop.before->value()) +
                   ": the snapshot already contains all entries up to " +
                   std::to_string(data_.snapshot_index.value()));
  }
  kv::Store& store = data_.state;
  return read(applied_index_.next(), [&](const raft::Entry& entry) {
    if (entry.index == stop.before || (stop.revision && store.revision() >= *stop.revision))
      return false;
    applied_index_ = entry.index;
    const auto* logged = std::get_if<raft::Command>(&entry.payload);
    if (logged == nullptr) return true;
    kv::note_entry(entry.index.value());
    if (const auto command = kv::command_to_apply(logged->payload, entry.term.value())) {
      kv::note_command(*command, store.access());
      store.apply(*command);
      store.release_memory(SIZE_MAX);
    }
    kv::end_entry_note();
    return true;
  });
}

}  // namespace anchor::storage
