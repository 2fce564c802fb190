#include "core/repair/damage.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/storage/snapshot_directory.h"

namespace anchor::repair {
namespace {

// Divides a log's records into intact runs and holes.
class RecordSurvey {
 public:
  RecordSurvey(const storage::StoredMember& stored, Damage& damage)
      : stored_(stored), damage_(damage), last_(stored.discarded_index) {}

  // An error means that the records are not those of one log.
  Result<void> take(const storage::StoredRecord& record) {
    const std::string named = "entry " + std::to_string(record.index.value()) + " of the log";
    if (record.index <= last_ || record.index.value() == UINT64_MAX)
      return failure(named + " is out of order");
    const bool first = std::exchange(first_, false);
    if (const raft::Index missing = record.index.previous(); missing > last_) {
      const bool explained = first || stored_.only_gaps || missing < damage_.snapshot_index;
      if (!explained) return failure("the entries before " + named + " are missing");
      if (!first || missing > damage_.snapshot_index)
        add_hole(missing, first && !stored_.only_gaps);
    }
    const auto entry =
        codec::decode_log_record(damage_.state.cluster_id, record.index, record.bytes);
    if (!entry) {
      last_ = record.index.previous();
      add_hole(record.index, false);
      return {};
    }
    const std::vector<Run>& runs = damage_.holdings.runs;
    if (entry->term > damage_.state.hard_state.term ||
        (!runs.empty() && entry->term < runs.back().term))
      return failure(named + " has an impossible term");
    add_intact({entry->index, entry->term});
    return {};
  }

  raft::Index last() const { return last_; }

 private:
  // Adds the entries after `last_`, up to `last`.
  void add_hole(raft::Index last, bool needs_snapshot) {
    std::vector<Hole>& holes = damage_.holes;
    if (holes.empty() || holes.back().last != last_ || holes.back().needs_snapshot)
      holes.push_back({.first = last_.next(), .last = {}, .needs_snapshot = needs_snapshot});
    last_ = holes.back().last = last;
  }

  void add_intact(raft::LogPosition position) {
    last_ = position.index;
    std::vector<Run>& runs = damage_.holdings.runs;
    if (runs.empty() || runs.back().last.next() != last_ || runs.back().term != position.term)
      runs.push_back({last_, last_, position.term});
    runs.back().last = last_;
    for (auto hole = damage_.holes.rbegin();
         hole != damage_.holes.rend() && hole->later.size() < Hole::kLaterMost; ++hole) {
      hole->later.push_back(position);
    }
  }

  const storage::StoredMember& stored_;
  Damage& damage_;
  raft::Index last_;
  bool first_ = true;
};

// Terms never fall within a log. So the entries after one of the member's term have that term too.
void infer_terms(Damage& damage) {
  const raft::Term term = damage.state.hard_state.term;
  const auto run = std::ranges::find(damage.holdings.runs, term, &Run::term);
  if (run == damage.holdings.runs.end()) return;
  for (Hole& hole : damage.holes) {
    if (hole.first > run->first) hole.term = term;
  }
}

void examine_log(const storage::StoredMember& stored, raft::LogPosition snapshot, Damage& damage) {
  Holdings& holdings = damage.holdings;
  const raft::ClusterId cluster_id = damage.state.cluster_id;
  if (stored.member_records) {
    auto records = codec::decode_member_records(cluster_id, *stored.member_records);
    if (records) holdings.acknowledged = *std::move(records);
  }
  if (stored.commit_index) {
    holdings.commit_index =
        storage::decode_commit_index(cluster_id, *stored.commit_index).value_or(raft::Index());
  }
  if (stored.discarded_index > damage.snapshot_index) {
    damage.holes.push_back({.first = damage.snapshot_index.next(),
                            .last = stored.discarded_index,
                            .needs_snapshot = true});
  }
  RecordSurvey survey(stored, damage);
  const Result<void> read = stored.records(std::bind_front(&RecordSurvey::take, &survey));
  for (Hole& hole : damage.holes)
    hole.committed = hole.last <= std::max(holdings.commit_index, stored.discarded_index);
  infer_terms(damage);
  const std::vector<Run>& runs = holdings.runs;
  if (damage.holes.empty() && !runs.empty() && runs.front().first == snapshot.index.next())
    holdings.base = snapshot;
  const raft::Index last = std::max(survey.last(), damage.snapshot_index);
  if (!read) {
    damage.end_unknown = storage::cause_of(read.error());
    holdings.runs.clear();
  } else if (!stored.write_ahead_damage.empty() && !stored.only_gaps) {
    damage.end_unknown = stored.write_ahead_damage;
  } else if (holdings.commit_index > last) {
    damage.end_unknown = "the log ends before entries that were committed";
  } else if (stored.last_commit_torn && !damage.state.hard_state.log_end_unknown) {
    const bool has_more = !runs.empty() && runs.back().last > snapshot.index;
    damage.doubted_end =
        has_more ? raft::LogPosition{runs.back().last, runs.back().term} : snapshot;
    damage.damaged_commit = stored.damaged_commit;
  }
}

// Returns the members from before feature level 5, which only the log and the snapshots have.
raft::SharedConfiguration stored_members(const storage::StoredMember& stored,
                                         storage::SnapshotFiles& snapshots,
                                         raft::ClusterId cluster_id) {
  raft::SharedConfiguration members;
  raft::Index index;
  static_cast<void>(stored.records([&](const storage::StoredRecord& record) -> Result<void> {
    const auto entry = codec::decode_log_record(cluster_id, record.index, record.bytes);
    const auto* newer = entry ? std::get_if<raft::SharedConfiguration>(&entry->payload) : nullptr;
    if (newer != nullptr) std::tie(members, index) = std::pair(*newer, record.index);
    return {};
  }));
  const auto of_snapshot = storage::newest_snapshot_meta(snapshots, cluster_id);
  if (of_snapshot && of_snapshot->configuration_index > index) return of_snapshot->configuration;
  if (members || !stored.membership) return members;
  return codec::decode_membership(cluster_id, *stored.membership).value_or(nullptr);
}

}  // namespace

bool Damage::alone() const {
  const raft::SharedConfiguration& members = holdings.members;
  // A log that is being replaced may not have reached the entries that added the others.
  return members && !state.hard_state.log_end_unknown &&
         std::ranges::none_of(members->members, [&](const raft::Member& member) {
           return member.id != state.self.id && members->is_voter(member.id);
         });
}

std::string Damage::commit_name() const {
  // A new directory counts its boots from the start again, but has another cluster or incarnation.
  const std::uint64_t directory =
      mix64(state.cluster_id.value() ^ mix64(state.self.incarnation.value()));
  return state.self.id.name() + "-" + std::to_string(state.boot.value()) + "-" +
         hex16(directory).substr(0, 6);
}

bool doubts_last_commit(const storage::StoredMember& stored) {
  return stored.last_commit_torn && stored.write_ahead_damage.empty() && !stored.contradicted;
}

Result<Damage> examine(const storage::StoredMember& stored, storage::SnapshotFiles& snapshots) {
  auto newest = TRY(storage::newest_state(stored));
  Damage damage{.state = std::move(newest.state), .end_unknown = newest.database_damage};
  const codec::StableState& state = damage.state;
  if (state.notes.features.level > kv::kFeatureLevel) {
    return failure("a newer version has written this directory, at feature level " +
                   std::to_string(state.notes.features.level));
  }
  const bool has_database = damage.end_unknown.empty();
  if (state.notes.contradicted || (has_database && stored.contradicted)) {
    return failure(
        "it is not repaired, because a leader's log has contradicted this one, which may be the "
        "only copy of acknowledged writes. " +
        std::string(raft::kContradictionAdvice));
  }
  const raft::FeatureNote& features = has_database ? stored.features : state.notes.features;
  damage.has_access_control = features.access_index != raft::Index();
  damage.feature_level = features.level;
  const auto snapshot = TRY(storage::newest_intact_snapshot(snapshots, state.cluster_id));
  damage.holdings = {.cluster_id = state.cluster_id,
                     .self = state.self,
                     .term = state.hard_state.term,
                     .members = state.notes.members};
  const raft::LogPosition covered = snapshot.value_or(raft::SnapshotFile()).position;
  damage.snapshot_index = covered.index;
  if (state.hard_state.distrusted <= damage.snapshot_index) damage.holdings.snapshot = snapshot;
  if (has_database) examine_log(stored, covered, damage);
  if (!damage.holdings.members)
    damage.holdings.members = stored_members(stored, snapshots, state.cluster_id);
  if (!damage.doubted_end) return damage;
  damage.fetched = TRY(load_fetched(snapshots, state));
  return damage;
}

void mend_with(Mends& mends, raft::ClusterId cluster_id, const Fetched& fetched) {
  if (fetched.follows_snapshot && !fetched.entries.empty()) mends.discarded = fetched.after.index;
  for (const raft::Entry& entry : fetched.entries)
    mends.records[entry.index] = codec::encode_log_record(cluster_id, entry);
}

Result<void> add_fetched(storage::StoredMember& stored, storage::SnapshotFiles& snapshots) {
  const auto newest = storage::newest_state(stored);
  if (!stored.last_commit_torn || !newest) return {};
  const auto fetched = TRY(load_fetched(snapshots, newest->state));
  if (!fetched) return {};
  Mends mends;
  mend_with(mends, newest->state.cluster_id, *fetched);
  const std::optional<raft::LogPosition> damaged = stored.damaged_commit;
  add_mends(stored, mends);
  stored.last_commit_torn = true;
  // Entries of an earlier term may be a dead end, and a snapshot may have come after the file.
  const std::vector<raft::Entry>& entries = fetched->entries;
  const bool is_sure = !entries.empty() && entries.back().term == newest->state.hard_state.term;
  raft::Index end = is_sure ? entries.back().index : fetched->after.index;
  if (const auto snapshot = storage::newest_snapshot_meta(snapshots, newest->state.cluster_id))
    end = std::max(end, snapshot->position.index);
  if (fetched->acknowledged > end) stored.write_ahead_damage = kAcknowledgedCommitLost;
  if (damaged && damaged->index > end) stored.write_ahead_damage = storage::kLastCommitDamaged;
  return {};
}

void add_mends(storage::StoredMember& stored, const Mends& mends) {
  if (stored.only_gaps) stored.write_ahead_damage.clear();
  stored.last_commit_torn = false;
  stored.damaged_commit.reset();
  stored.discarded_index = std::max(stored.discarded_index, mends.discarded);
  stored.records = [records = std::move(stored.records),
                    mends](const storage::TakeRecord& take) -> Result<void> {
    auto next = mends.records.upper_bound(mends.discarded);
    Result<void> read = records([&](const storage::StoredRecord& record) -> Result<void> {
      bool replaced = record.index <= mends.discarded;
      for (; next != mends.records.end() && next->first <= record.index; ++next) {
        replaced |= next->first == record.index;
        TRY(take({next->first, next->second}));
      }
      return replaced ? Result<void>() : take(record);
    });
    for (; read && next != mends.records.end(); ++next) read = take({next->first, next->second});
    return read;
  };
}

}  // namespace anchor::repair
