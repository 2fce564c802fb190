#include "core/raft/upkeep/member_records.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace anchor::raft {

const MemberRecord* MemberRecords::find(const Peer& peer) const {
  const auto found = std::ranges::find(records_, peer, &MemberRecord::peer);
  return found == records_.end() ? nullptr : &*found;
}

bool MemberRecords::raise(const MemberRecord& seen) {
  const auto found = std::ranges::find(records_, seen.peer, &MemberRecord::peer);
  if (found == records_.end()) {
    records_.push_back(seen);
    return true;
  }
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the original changes below.
  const MemberRecord before = *found;
  const bool names_start = seen.boot == found->boot && seen.start_number != 0;
  if (seen.boot > found->boot || names_start) found->start_number = seen.start_number;
  found->boot = std::max(found->boot, seen.boot);
  found->term = std::max(found->term, seen.term);
  found->index = std::max(found->index, seen.index);
  return *found != before;
}

bool MemberRecords::keep_members(const Configuration& configuration) {
  return std::erase_if(records_, [&](const MemberRecord& record) {
           return !configuration.has(record.peer);
         }) > 0;
}

std::optional<std::string> outdated(const MemberRecord& record, const ServerStart& start) {
  const auto less = [](const std::string& what, auto has, auto had) {
    return what + " " + std::to_string(has.value()) + ", but " + std::to_string(had.value()) +
           " is known";
  };
  if (start.boot < record.boot) return less("its boot number is", start.boot, record.boot);
  // Versions of anchor without start numbers do not report their term and last index either.
  if (start.number == 0) return std::nullopt;
  if (start.boot == record.boot) {
    // The record may include progress made since this process started, so compare only the start
    // numbers.
    if (record.start_number == 0 || record.start_number == start.number) return std::nullopt;
    return "boot " + std::to_string(start.boot.value()) + " was started twice";
  }
  if (start.term < record.term) return less("it has reached term", start.term, record.term);
  if (start.last_index < record.index && !start.log_end_unknown) {
    return less("its log ends at entry", start.last_index, record.index);
  }
  return std::nullopt;
}

void MemberRecords::learn(const Configuration& configuration,
                          const std::vector<MemberRecord>& records) {
  unwritten_ |= keep_members(configuration);
  for (const MemberRecord& each : records) {
    if (configuration.has(each.peer)) unwritten_ |= raise(each);
  }
}

// A record must never exceed what an intact directory has, or a sound server would be refused. A
// member reports its boot, term and entries only when they are durable, and committed entries are
// never truncated.
void MemberRecords::record(const Configuration& configuration, const MemberRecord& own,
                           const Followers& followers, Index commit_index) {
  ANCHOR_ASSERT(own.index <= commit_index);
  bool changed = keep_members(configuration);
  changed |= raise(own);
  for (const auto& [id, progress] : followers) {
    if (const auto seen = seen_in_term(progress, own.term, commit_index)) changed |= raise(*seen);
  }
  if (changed) changed_as_leader();
}

std::optional<MemberRecord> MemberRecords::seen_in_term(const Progress& progress, Term term,
                                                        Index commit_index) const {
  if (progress.boot == Boot()) return std::nullopt;
  const ServerStart* process = connected(progress.peer);
  const bool same_boot = process != nullptr && process->boot == progress.boot;
  return MemberRecord{.peer = progress.peer,
                      .boot = progress.boot,
                      .start_number = same_boot ? process->number : 0,
                      .term = term,
                      .index = std::min(progress.match, commit_index)};
}

bool MemberRecords::take_unwritten(PersistBatch& batch) {
  if (!std::exchange(unwritten_, false) && !batch.rewrites_log) return false;
  batch.member_records = records_;
  return true;
}

const ServerStart* MemberRecords::connected(const Peer& peer) const {
  const auto found = connected_.find(peer);
  return found == connected_.end() ? nullptr : &found->second;
}

void MemberRecords::process_connected(const ServerStart& start, bool leads) {
  connected_[start.peer] = start;
  if (leads) record_start(start);
}

void MemberRecords::process_disconnected(const ServerStart& start, bool leads) {
  const ServerStart* process = connected(start.peer);
  if (process == nullptr || *process != start) return;
  // Later, its boot would be recorded without its start number, and would admit any copy with it.
  const MemberRecord* stored = find(start.peer);
  if (leads && (stored == nullptr || stored->boot < start.boot)) record_start(start);
  connected_.erase(start.peer);
}

void MemberRecords::record_start(const ServerStart& start) {
  const MemberRecord seen{.peer = start.peer,
                          .boot = start.boot,
                          .start_number = start.number,
                          .term = {},
                          .index = {}};
  if (start.number != 0 && raise(seen)) changed_as_leader();
}

void MemberRecords::changed_as_leader() {
  ++revision_;
  unwritten_ = true;
}

}  // namespace anchor::raft
