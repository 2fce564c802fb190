#include "core/storage/salvage.h"
#include "core/storage/hard_state_file.h"

#include <algorithm>
#include <utility>

namespace anchor::storage {
namespace {

// Removes damaged records, and returns the remaining runs of consecutive records.
std::vector<std::vector<StoredRecord>> intact_runs(const std::vector<StoredRecord>& records,
                                                   raft::ClusterId cluster_id) {
  std::vector<std::vector<StoredRecord>> runs;
  for (const StoredRecord& record : records) {
    if (!codec::decode_log_record(cluster_id, record.index, record.bytes)) continue;
    if (runs.empty() || runs.back().back().index.next() != record.index) runs.emplace_back();
    runs.back().push_back(record);
  }
  return runs;
}

// Recovers the newest undamaged snapshot, and the records after it up to the first damaged one.
Result<RecoveredMember> recover_intact_part(StoredMember stored, SnapshotFiles& snapshots) {
  const std::vector<StoredRecord> records = std::exchange(stored.records, {});
  const std::optional<Bytes> commit_index = std::exchange(stored.commit_index, std::nullopt);
  stored.write_ahead_damage.clear();
  // The second copy of the hard state would only show that the end of the log may be lost.
  if (stored.stable_state && codec::decode_stable_state(*stored.stable_state))
    stored.hard_state_file.reset();
  Result<RecoveredMember> member = recover(stored, snapshots);
  if (!member) return member;
  for (auto& run : intact_runs(records, member->raft.cluster_id)) {
    if (run.front().index <= member->raft.base.index.next()) stored.records = std::move(run);
  }
  member = recover(stored, snapshots);
  if (member && commit_index) {
    member->raft.commit_index =
        decode_commit_index(member->raft.cluster_id, *commit_index).value_or(raft::Index());
  }
  return member;
}

}  // namespace

Result<Salvaged> salvage(StoredMember stored, SnapshotFiles& snapshots) {
  std::vector<std::string> damage;
  Result<RecoveredMember> member = recover(stored, snapshots);
  const bool incomplete = !member;
  const raft::Index last_record =
      incomplete && !stored.records.empty() ? stored.records.back().index : raft::Index();
  if (!incomplete && !(stored.hard_state_file && read_hard_state_file(*stored.hard_state_file)))
    damage.emplace_back("the file hardstate is missing or damaged, which loses no keys");
  if (incomplete) {
    damage.push_back(cause_of(member.error()));
    member = recover_intact_part(std::move(stored), snapshots);
  }
  if (!member || !check_members_known(member->raft)) {
    return failure(damage.empty() ? "the list of members is missing" : damage.front());
  }
  for (const DamagedSnapshot& file : member->damaged_snapshots) {
    damage.push_back("the snapshot " + file.name + " is damaged: " + file.reason);
  }
  raft::Recovered& found = member->raft;
  const raft::Index snapshot =
      found.snapshots.empty() ? raft::Index() : found.snapshots.back().position.index;
  const bool diverged = found.hard_state.distrusted > snapshot;
  if (diverged) damage.emplace(damage.begin(), "its data differed from the majority's");
  if (found.contradicted) damage.emplace_back("a leader's log contradicted its committed writes");
  if (found.base.index + found.entries.size() < found.features.access_index) {
    damage.emplace_back(
        "changes of users and roles are lost, so access control may be off, or revoked credentials "
        "may work: check 'anchorctl auth status' and 'anchorctl user list'");
  }
  return Salvaged{
      .cluster_id = found.cluster_id,
      .id = found.self.id,
      .log = raft::Log(found.base, {found.base_configuration_index, found.base_configuration},
                       std::move(found.entries)),
      .last_record = last_record,
      .commit_index = std::max(found.commit_index, snapshot),
      .snapshot_index = snapshot,
      .snapshot = std::move(member->store),
      .damage = std::move(damage),
      .incomplete = incomplete,
      .diverged = diverged};
}

kv::Store final_state(const Salvaged& member) {
  kv::Store store = member.snapshot;
  for (raft::Index index = member.snapshot_index.next(); index <= member.log.last().index;
       ++index) {
    const raft::Entry& entry = member.log.at(index);
    const auto* logged = std::get_if<raft::Command>(&entry.payload);
    if (logged == nullptr) continue;
    if (const auto command = kv::command_to_apply(logged->payload, entry.term.value()))
      store.apply(*command);
  }
  return store;
}

}  // namespace anchor::storage
