#include "core/raft/member_records.h"

#include <algorithm>
#include <utility>

#include "core/raft/state.h"

namespace anchor::raft {
namespace {

// Each update costs one more write on every member.
constexpr Duration kRecordInterval = 1s;

std::uint64_t start_number_of(const State& state, const Peer& peer, Boot boot) {
  const ServerStart* connected = connected_process(state, peer);
  return connected != nullptr && connected->boot == boot ? connected->number : 0;
}

// Marks the leader's records to be stored and sent to the members.
void records_changed(State& state) {
  ++state.member_records_revision;
  state.member_records_changed = true;
}

void record_start(State& state, const ServerStart& start) {
  if (start.number == 0 || !state.configuration().has(start.peer)) return;
  const bool changed = state.member_records.raise({.peer = start.peer,
                                                   .boot = start.boot,
                                                   .start_number = start.number,
                                                   .term = {},
                                                   .index = {}});
  if (changed) records_changed(state);
}

// Returns a record of the follower's progress in this term; nullopt if it has not answered yet.
std::optional<MemberRecord> seen_in_term(const State& state, const Progress& progress) {
  if (progress.boot == Boot()) return std::nullopt;
  return MemberRecord{.peer = progress.peer,
                      .boot = progress.boot,
                      .start_number = start_number_of(state, progress.peer, progress.boot),
                      .term = state.term(),
                      .index = std::min(progress.match, state.commit_index)};
}

// Returns whether the process has been heard within an election timeout. A follower hears only its
// leader.
bool answers(const State& state, const Role& role, const ServerStart& process) {
  if (const auto* leader = std::get_if<Leader>(&role))
    return follower_answers(state, *leader, process);
  const auto* follower = std::get_if<Follower>(&role);
  return follower != nullptr && follower->leader == process.peer &&
         follower->leader_boot == process.boot &&
         state.now - follower->heard < state.options.election_timeout;
}

}  // namespace

bool follower_answers(const State& state, const Leader& leader, const ServerStart& process) {
  const Progress* progress = leader.follower(process.peer.id);
  return progress != nullptr && progress->peer == process.peer &&
         (progress->boot == process.boot || progress->boot == Boot()) &&
         progress->heard_within(state.options.election_timeout, state.now);
}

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

std::optional<StartRefusal> refuse_start(const State& state, const Role& role,
                                         const ServerStart& start) {
  // No server is started this often. If the number were recorded, it would keep out all later
  // processes.
  constexpr std::uint64_t kBootsMost = std::uint64_t{1} << 62;
  if (start.boot.value() > kBootsMost) {
    return StartRefusal{StartRefusal::Kind::kDuplicate, "its boot number is impossibly high"};
  }
  // These records may belong to a history that the majority does not have.
  if (state.contradicted) return std::nullopt;
  // Each record is checked alone: merged, a later boot would hide the other's term and index.
  const MemberRecord* stored = state.member_records.find(start.peer);
  auto why = stored != nullptr ? outdated(*stored, start) : std::nullopt;
  if (const auto* leader = std::get_if<Leader>(&role); leader != nullptr && !why) {
    const Progress* progress = leader->follower(start.peer.id);
    const bool current = progress != nullptr && progress->peer == start.peer;
    const auto seen = current ? seen_in_term(state, *progress) : std::nullopt;
    if (seen) why = outdated(*seen, start);
  }
  if (why) return StartRefusal{StartRefusal::Kind::kOutdated, *std::move(why)};
  // A copied data directory can pass the checks above if its boot number exceeds the original's. A
  // process that is connected and answers has priority.
  const ServerStart* connected = connected_process(state, start.peer);
  const bool other = connected != nullptr && start.number != 0 && connected->number != start.number;
  if (!other || !answers(state, role, *connected)) return std::nullopt;
  return StartRefusal{StartRefusal::Kind::kDuplicate, "another process of this server answers"};
}

const ServerStart* connected_process(const State& state, const Peer& peer) {
  const auto found = state.connected.find(peer);
  return found == state.connected.end() ? nullptr : &found->second;
}

void process_disconnected(State& state, bool leads, const ServerStart& start) {
  const ServerStart* connected = connected_process(state, start.peer);
  if (connected == nullptr || *connected != start) return;
  // Later, its boot would be recorded without its start number, and would admit any copy with it.
  const MemberRecord* stored = state.member_records.find(start.peer);
  if (leads && (stored == nullptr || stored->boot < start.boot)) record_start(state, start);
  state.connected.erase(start.peer);
}

void process_connected(State& state, bool leads, const ServerStart& start) {
  state.connected[start.peer] = start;
  if (leads) record_start(state, start);
}

void record_members(State& state, Leader& leader) {
  state.last_leader = state.self;
  const bool alone = state.configuration().members.size() == 1;
  if (state.start.number == 0 || alone || state.now < leader.member_records_due) return;
  leader.member_records_due = state.now + kRecordInterval;
  MemberRecords& records = state.member_records;
  bool changed = records.keep_members(state.configuration());
  changed |= records.raise({.peer = state.self,
                            .boot = state.boot,
                            .start_number = state.start.number,
                            .term = state.term(),
                            .index = std::min(state.log.durable_index(), state.commit_index)});
  for (const auto& [id, progress] : leader.followers) {
    if (const auto seen = seen_in_term(state, progress)) changed |= records.raise(*seen);
  }
  if (changed) records_changed(state);
}

bool take_unwritten_records(State& state, PersistBatch& batch) {
  if (!std::exchange(state.member_records_changed, false)) return false;
  batch.member_records = state.member_records.all();
  return true;
}

void learn_member_records(State& state, const std::vector<MemberRecord>& records) {
  bool changed = state.member_records.keep_members(state.configuration());
  for (const MemberRecord& record : records) {
    if (state.configuration().has(record.peer)) changed |= state.member_records.raise(record);
  }
  state.member_records_changed |= changed;
}

}  // namespace anchor::raft
