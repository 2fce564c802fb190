#include "core/storage/salvage.h"
#include "core/storage/hard_state_file.h"

#include <algorithm>
#include <utility>

namespace anchor::storage {
namespace {

// Consecutive records that are not damaged.
struct IntactRun {
  raft::Index first;
  raft::Index last;
};

std::vector<IntactRun> intact_runs(const ReadRecords& records, raft::ClusterId cluster_id) {
  std::vector<IntactRun> runs;
  // After an error, the runs before it are all that can be read.
  static_cast<void>(records([&](const StoredRecord& record) -> Result<void> {
    if (!codec::decode_log_record(cluster_id, record.index, record.bytes)) return {};
    if (runs.empty() || runs.back().last.next() != record.index) runs.push_back({record.index, {}});
    runs.back().last = record.index;
    return {};
  }));
  return runs;
}

ReadRecords records_of_run(const ReadRecords& records, raft::ClusterId cluster_id, IntactRun run) {
  return [records, cluster_id, run](const TakeRecord& take) {
    raft::Index next = run.first;
    const Result<void> read = records([&](const StoredRecord& record) -> Result<void> {
      if (record.index != next || next > run.last) return {};
      if (!codec::decode_log_record(cluster_id, record.index, record.bytes)) return {};
      Result<void> taken = take(record);
      if (taken) ++next;
      return taken;
    });
    // What follows the run need not be readable.
    return next > run.last ? Result<void>() : read;
  };
}

// Returns the index of the last record, damaged or not.
raft::Index last_record_in(const ReadRecords& records) {
  raft::Index last;
  static_cast<void>(records([&](const StoredRecord& record) -> Result<void> {
    last = record.index;
    return {};
  }));
  return last;
}

// Recovers the newest undamaged snapshot, and the records after it up to the first damaged one.
Result<RecoveredMember> recover_intact_part(StoredMember stored, SnapshotFiles& snapshots,
                                            const LogReplay::Options& replay) {
  const ReadRecords records = std::exchange(stored.records, records_in_memory({}));
  const std::optional<Bytes> commit_index = std::exchange(stored.commit_index, std::nullopt);
  stored.discarded_index = {};
  stored.write_ahead_damage.clear();
  stored.damaged_commit.reset();
  // The second copy of the hard state would only show that the end of the log may be lost.
  if (stored.stable_state && codec::decode_stable_state(*stored.stable_state))
    stored.hard_state_file.reset();
  Result<RecoveredMember> member = recover(stored, snapshots);
  if (!member) return member;
  const raft::ClusterId cluster_id = member->raft.cluster_id;
  for (const IntactRun& run : intact_runs(records, cluster_id)) {
    if (run.first > member->raft.base.index.next()) continue;
    stored.records = records_of_run(records, cluster_id, run);
  }
  member->store = {};  // the memory may not hold two states
  member = recover(stored, snapshots, replay);
  if (member && commit_index) {
    member->raft.commit_index =
        decode_commit_index(member->raft.cluster_id, *commit_index).value_or(raft::Index());
  }
  return member;
}

constexpr const char* kNotCaughtUp = "it has not caught up since it joined";

// A member's incarnation is the index of the entry that has added it.
bool lacks_own_admission(const raft::Recovered& found) {
  return found.last_index().value() < found.self.incarnation.value();
}

// Returns Salvaged::gap for files without damage.
std::string gap_of_intact(const raft::Recovered& found) {
  if (found.hard_state.log_end_unknown) return "its damaged log was not replaced yet";
  if (lacks_own_admission(found)) return kNotCaughtUp;
  if (found.last_index() < found.features.access_index)
    return "it lacks changes of users and roles";
  return {};
}

}  // namespace

Result<Salvaged> salvage(StoredMember stored, SnapshotFiles& snapshots, const ReplayStop& stop) {
  const LogReplay::Options replay{.tail_bytes = 0, .applies_all = true, .stop = stop};
  std::vector<std::string> damage;
  Result<RecoveredMember> member = recover(stored, snapshots, replay);
  const bool incomplete = !member;
  const raft::Index last_record = incomplete ? last_record_in(stored.records) : raft::Index();
  if (!incomplete && !(stored.hard_state_file && read_hard_state_file(*stored.hard_state_file)))
    damage.emplace_back("the file hardstate is missing or damaged, which loses no keys");
  if (!incomplete && stored.last_commit_torn) {
    damage.emplace_back(
        "the last commit in raft.wal is incomplete, which loses no acknowledged write if a crash "
        "tore it");
  }
  if (incomplete) {
    damage.push_back(cause_of(member.error()));
    member = recover_intact_part(std::move(stored), snapshots, replay);
  }
  if (!member || !member->raft.configuration()) {
    return failure(damage.empty() ? "the list of members is missing" : damage.front());
  }
  for (const DamagedSnapshot& file : member->damaged_snapshots) {
    damage.push_back("the snapshot " + file.name + " is damaged: " + file.reason);
  }
  raft::Recovered& found = member->raft;
  std::string gap = incomplete ? damage.front() : gap_of_intact(found);
  const raft::Index snapshot = found.snapshot_index();
  const bool diverged = found.hard_state.distrusted > snapshot;
  if (diverged) damage.emplace(damage.begin(), "its data differed from the majority's");
  const bool shortened = found.hard_state.log_end_unknown;
  if (shortened)
    damage.emplace_back("its damaged log was moved to given-up-log/, and not replaced yet");
  if (found.contradicted) damage.emplace_back("a leader's log contradicted its committed writes");
  if (found.last_index() < found.features.access_index) {
    damage.emplace_back(
        "changes of users and roles are lost, so access control may be off, or revoked credentials "
        "may work: check 'anchorctl auth status' and 'anchorctl user list'");
  }
  if (!incomplete && !shortened && lacks_own_admission(found)) damage.emplace_back(kNotCaughtUp);
  const raft::Index applied =
      member->stopped_at ? member->stopped_at->previous() : found.last_index();
  return Salvaged{.cluster_id = found.cluster_id,
                  .id = found.self.id,
                  .log = found.take_outline(),
                  .last_record = last_record,
                  .commit_index = std::max(found.commit_index, snapshot),
                  .snapshot_index = snapshot,
                  .applied_index = applied,
                  .state = std::move(member->store),
                  .damage = std::move(damage),
                  .incomplete = incomplete || shortened,
                  .diverged = diverged,
                  .gap = std::move(gap)};
}

Result<void> read_entries(const Salvaged& data, const ReadRecords& records, raft::Index first,
                          const std::function<bool(const raft::Entry&)>& take) {
  const raft::Index last = data.log.last().index;
  raft::Index next = std::max(first, data.log.base().index.next());
  if (next > last) return {};
  bool done = false;
  const Result<void> ended = records([&](const StoredRecord& record) -> Result<void> {
    if (record.index != next) return {};
    const auto entry = codec::decode_log_record(data.cluster_id, record.index, record.bytes);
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

}  // namespace anchor::storage
