#include "core/repair/repair.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace anchor::repair {
namespace {

constexpr Duration kPauseBetweenRounds = 300ms;
// Entries stay in memory until the repair is over. Beyond this size, only a snapshot fills a hole.
constexpr std::uint64_t kFetchedBytesMost = 64 << 20;

std::string describe(const Hole& hole) {
  const std::string last = std::to_string(hole.last.value());
  if (hole.first == hole.last) return "entry " + last;
  return "entries " + std::to_string(hole.first.value()) + " to " + last;
}

// Lets other members have the entries that were fetched for an incomplete commit, in place of those
// fetched before. The member that gave them may lose its own copy before this one has stored them.
void offer_fetched(Damage& damage, const std::vector<raft::Entry>& entries) {
  Holdings& holdings = damage.holdings;
  std::vector<Run>& runs = holdings.runs;
  if (!holdings.in_memory.empty()) {
    const raft::Index stored = holdings.in_memory.front().index.previous();
    std::erase_if(runs, [&](const Run& run) { return run.first > stored; });
    if (!runs.empty()) runs.back().last = stored;
    holdings.in_memory.clear();
  }
  const raft::LogPosition before = *damage.doubted_end;
  if (entries.empty() || entries.front().index != before.index.next()) return;
  const raft::LogPosition end =
      runs.empty() ? holdings.base : raft::LogPosition{runs.back().last, runs.back().term};
  if (end != before) {
    if (before.index != damage.snapshot_index) return;
    // The entries continue a snapshot, which replaces the stored records.
    runs.clear();
    holdings.base = before;
  }
  holdings.in_memory = entries;
  for (const raft::Entry& entry : entries) {
    if (runs.empty() || runs.back().term != entry.term)
      runs.push_back({entry.index, entry.index, entry.term});
    runs.back().last = entry.index;
  }
}

}  // namespace

Repair::Repair(Damage damage, storage::SnapshotFiles& snapshots, Duration grace)
    : damage_(std::move(damage)), snapshots_(snapshots), grace_(grace) {
  drop_covered_holes();
  conclude();
}

std::optional<Repair::Call> Repair::step(Instant now) {
  if (outcome_ || now < due_) return std::nullopt;
  Question question{.cluster_id = damage_.state.cluster_id, .from = damage_.state.self};
  if (doubt_) doubt_->ask(question);
  if (receive_) {
    question.snapshot = round_.offer->file;
    question.offset = receive_->received_bytes();
    return Call{round_.offer->address, std::move(question)};
  }
  if (round_.addresses.empty()) {
    begin_round();
    if (doubt_) doubt_->begin_round(now);
  }
  if (round_.addresses.empty()) {
    end_round(now);
    return std::nullopt;
  }
  if (damage_.end_unknown.empty() && !damage_.holes.empty()) {
    question.hole = damage_.holes.front();
    question.hole->needs_snapshot |= fetched_bytes_ > kFetchedBytesMost;
    question.keeps_log = !damage_.may_shorten();
  }
  return Call{round_.addresses.front(), std::move(question)};
}

void Repair::begin_round() {
  round_ = {};
  const auto add = [&](const std::string& address) {
    if (std::ranges::count(round_.addresses, address) == 0) round_.addresses.push_back(address);
  };
  for (const raft::SharedConfiguration& members : {heard_, damage_.holdings.members}) {
    if (!members) continue;
    for (const raft::Member& member : members->members) {
      if (member.id != damage_.state.self.id) add(member.address);
    }
  }
  for (const std::string& address : peers_) add(address);
}

void Repair::answered(Instant now, const Result<Answer>& answer) {
  ANCHOR_ASSERT(!outcome_ && (receive_ || !round_.addresses.empty()), "a call is open");
  fills_ = false;
  if (receive_) {
    // A broken connection must not cost a long download.
    if (!answer && receive_->received_bytes() > 0 && !std::exchange(repeats_chunk_, true)) {
      due_ = now + kPauseBetweenRounds;
      return;
    }
    repeats_chunk_ = false;
    take_chunk(answer);
    if (!receive_ && failed_fetches_ > 0) due_ = now + kPauseBetweenRounds;
    return conclude();
  }
  const std::string address = round_.addresses.front();
  if (!answer || !answer->refusal.empty()) {
    troubles_[address] = answer ? address + " refuses: " + answer->refusal : answer.error().message;
  } else {
    troubles_.erase(address);
    take(*answer);
    if (doubt_ && doubt_->take(*answer)) return keep_fetched();
    fills_ = fill(answer->entries);
    if (fills_) {
      // All members are asked for the next hole, this one first.
      begin_round();
      std::erase(round_.addresses, address);
      round_.addresses.insert(round_.addresses.begin(), address);
      return conclude();
    }
  }
  round_.addresses.erase(round_.addresses.begin());
  if (doubt_) {
    doubt_->end_visit();
    offer_fetched(damage_, doubt_->entries());
    keep_fetched();
  }
  conclude();
  if (outcome_) return;
  if (round_.of_leader && !damage_.end_unknown.empty()) return give_up_log(damage_.end_unknown);
  if (round_.addresses.empty()) end_round(now);
}

void Repair::take(const Answer& answer) {
  if (answer.members) heard_ = answer.members;
  if (answer.leads) round_.of_leader = answer.members;
  round_.saves_snapshot |= answer.leads && answer.saves_snapshot;
  if (!answer.snapshot || (damage_.holes.empty() && !doubt_)) return;
  const Offer offer{round_.addresses.front(), *answer.snapshot};
  const raft::Index index = offer.file.position.index;
  const raft::Index needed =
      doubt_ ? damage_.doubted_end->index.next() : damage_.holes.front().snapshot_needed();
  if (index < needed || std::ranges::count(damaged_offers_, offer) > 0) return;
  if (!round_.offer || index > round_.offer->file.position.index) round_.offer = offer;
  // Snapshots are committed, so the newest one serves for a log behind an older one too.
  const raft::LogPosition end = answer.tail ? answer.tail->end : offer.file.position;
  if (raft::at_least_as_up_to_date(end, round_.offered_end)) round_.offered_end = end;
}

// Returns whether the entries were a part of the first hole. They are those that this log had: a
// member gives them only if its log has the same term at the hole's end or after it, or if both
// know them to be committed (holdings.cc). A crash loses nothing, since the hole is found again.
bool Repair::fill(const std::vector<raft::Entry>& entries) {
  std::vector<Hole>& holes = damage_.holes;
  if (entries.empty() || holes.empty() || !damage_.end_unknown.empty()) return false;
  Hole before = holes.front();
  Hole after = before;
  if (entries.front().index < before.first || entries.back().index > after.last) return false;
  for (const raft::Entry& entry : entries) {
    mends_.records[entry.index] = codec::encode_log_record(damage_.state.cluster_id, entry);
    fetched_bytes_ += raft::entry_bytes(entry);
  }
  reach({entries.back().index, entries.back().term});
  before.last = entries.front().index.previous();
  after.first = entries.back().index.next();
  holes.erase(holes.begin());
  for (const Hole& rest : {after, before}) {
    if (rest.first <= rest.last) holes.insert(holes.begin(), rest);
  }
  drop_covered_holes();
  return true;
}

// Notes that the log has this entry now.
void Repair::reach(raft::LogPosition position) {
  if (damage_.doubted_end && position.index >= damage_.doubted_end->index)
    damage_.doubted_end = position;
}

void Repair::take_chunk(const Result<Answer>& answer) {
  Result<bool> done = false;
  if (answer && !answer->chunk.empty())
    done = receive_->write(receive_->received_bytes(), answer->chunk.view());
  if (done && *done && !receive_->complete()) return;
  if (done && *done) done = verify_snapshot();
  receive_.reset();
  if (!done) {
    outcome_ = Refused{
        "cannot store a snapshot from " + round_.offer->address + ": " + done.error().message,
        Refused::WayOut::kRestart};
    return;
  }
  failed_fetches_ = *done ? 0 : failed_fetches_ + 1;
  if (!*done) return;
  const raft::LogPosition position = round_.offer->file.position;
  damage_.snapshot_index = position.index;
  if (damage_.state.hard_state.distrusted <= position.index)
    damage_.holdings.snapshot = round_.offer->file;
  reach(position);
  if (doubt_) {
    doubt_->continue_from(position);
    offer_fetched(damage_, doubt_->entries());
  }
  drop_covered_holes();
}

// Returns whether the snapshot is intact, and now durable.
Result<bool> Repair::verify_snapshot() {
  auto checked = receive_->step();
  while (checked && !*checked) checked = receive_->step();
  if (!checked) return std::unexpected(checked.error());
  if (std::holds_alternative<storage::Snapshot>(**checked)) return true;
  damaged_offers_.push_back(*round_.offer);
  return false;
}

// A snapshot has only committed entries. If it reaches a hole's snapshot_needed(), the records up
// to the hole are either in it, or a dead end.
void Repair::drop_covered_holes() {
  for (const Hole& hole : damage_.holes) {
    if (hole.snapshot_needed() <= damage_.snapshot_index) mends_.discarded = hole.last;
  }
  std::erase_if(damage_.holes, [&](const Hole& hole) { return hole.last <= mends_.discarded; });
}

void Repair::end_round(Instant now) {
  if (doubt_) {
    if (raft::at_least_as_up_to_date(doubt_->end(), round_.offered_end)) round_.offer.reset();
    // An offer extends the grace period, unless snapshots are replaced faster than they arrive.
    constexpr int kAttempts = 5;
    if (!round_.offer || failed_fetches_ >= kAttempts) doubt_->end_round();
    conclude();
    if (!doubt_) return;
  }
  const bool may_give_up = !doubt_ && round_.of_leader;
  const bool shortens = may_give_up && damage_.may_shorten() && failed_fetches_ > 0;
  if (damage_.end_unknown.empty() && round_.offer && !shortens) {
    receive_.emplace(snapshots_, damage_.state.cluster_id, round_.offer->file);
  } else if (may_give_up && !round_.saves_snapshot) {
    give_up_log("no member can replace " + describe(damage_.holes.front()) + " of the log");
  } else {
    due_ = now + kPauseBetweenRounds;
  }
}

// Ends the repair if no answer can change its outcome.
void Repair::conclude() {
  if (outcome_) return;
  if (damage_.doubted_end && damage_.holes.empty() && !doubt_) {
    doubt_.emplace(damage_, grace_);
    offer_fetched(damage_, doubt_->entries());
    round_ = {};
  }
  if (doubt_ && doubt_->is_over()) end_doubt();
  if (outcome_ || doubt_) return;
  if (!damage_.end_unknown.empty()) {
    if (!damage_.may_shorten()) give_up_log(damage_.end_unknown);
  } else if (damage_.holes.empty()) {
    outcome_ = Mended{std::move(mends_)};
  } else if (damage_.alone()) {
    give_up_log({});
  }
}

void Repair::keep_fetched() {
  const std::optional<Fetched> fetched = doubt_->take_unstored();
  if (!fetched) return;
  if (const auto stored = store_fetched(snapshots_, damage_.state, *fetched); !stored) {
    outcome_ = Refused{"cannot store the entries of other members: " + stored.error().message,
                       Refused::WayOut::kRestart};
  }
}

void Repair::end_doubt() {
  ANCHOR_ASSERT(damage_.holes.empty() && doubt_->fetched().after == damage_.doubted_end);
  if (doubt_->lacks_acknowledged()) {
    damage_.end_unknown = kAcknowledgedCommitLost;
  } else if (doubt_->awaits_damaged() && damage_.alone()) {
    // The only voter needs no other member to acknowledge a write.
    outcome_ = Refused{"there is no other voter. " + how_to_give_up(), Refused::WayOut::kRestore};
  } else if (doubt_->awaits_damaged() && doubt_->finding().timed_out) {
    // A leader has answered, but its entries have not arrived.
    damage_.end_unknown = storage::kLastCommitDamaged;
  } else {
    mend_with(mends_, damage_.state.cluster_id, doubt_->fetched());
    outcome_ = Mended{std::move(mends_), doubt_->finding()};
  }
  damage_.doubted_end.reset();
  doubt_.reset();
}

// The log may have had acknowledged entries. Every later leader still has those entries: the member
// does not vote until it has the commit index of a current leader (core/raft/election.h), and any
// quorum without it still includes a holder. The term and the vote stay, so it never votes twice.
void Repair::give_up_log(const std::string& reason) {
  if (damage_.alone()) {
    outcome_ = Refused{"there is no other voter", Refused::WayOut::kRestore};
  } else if (!damage_.may_shorten()) {
    outcome_ = Refused{"a server repairs this by itself only from feature level 5 on"};
  } else {
    ANCHOR_ASSERT(round_.of_leader != nullptr && !damage_.state.notes.contradicted);
    codec::StableState state = damage_.state;
    state.hard_state.log_end_unknown = true;
    state.notes.members = round_.of_leader;
    // The new database has the oldest format that this version writes, or a later one.
    state.notes.features.level = std::max(state.notes.features.level, kv::kLowestLevel);
    outcome_ = Shortened{std::move(state), reason};
  }
}

std::string Repair::how_to_give_up() const {
  return "To go on without that commit, whose writes may have been acknowledged, start this server "
         "with --give-up-commit " +
         damage_.commit_name();
}

std::string Repair::awaited() const {
  if (doubt_ && !doubt_->lacks_acknowledged()) {
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(doubt_->time_left()).count();
    const std::string limit = only_doubts() ? "up to " + std::to_string(seconds) + " s " : "";
    const std::string names = raft::names_of(doubt_->finding().unheard);
    return "waiting " + limit + "for a leader" +
           (names.empty() ? "" : ", or for " + names + ", which may have that commit's writes");
  }
  if (doubt_) return "it was acknowledged; waiting for a leader, or for a member that has it";
  if (!damage_.end_unknown.empty() || damage_.holes.empty()) return "waiting for a leader";
  return "waiting for a leader, or for a member that has " + describe(damage_.holes.front());
}

std::string Repair::progress() const {
  if (receive_) {
    return "fetching a snapshot from " + round_.offer->address + ": " +
           std::to_string(receive_->received_bytes()) + " of " +
           std::to_string(round_.offer->file.size_bytes) + " bytes";
  }
  if (fills_ && !damage_.holes.empty()) return "fetching " + describe(damage_.holes.front());
  std::string text = awaited();
  if (!heard_ && !damage_.holdings.members && peers_.empty())
    text += "; the members are unknown: name them with --peers";
  for (const auto& [address, trouble] : troubles_) text += "; " + trouble;
  if (doubt_ && doubt_->awaits_damaged() && !doubt_->lacks_acknowledged())
    return text + ". Start the other servers. " + how_to_give_up();
  if (!damage_.holes.empty() && damage_.state.notes.features.level < kv::kLowestLevel)
    text += ". Start all servers: below feature level 6, only a leader can save a snapshot";
  return only_doubts() ? text : text + ". " + std::string(raft::kMajorityDamagedAdvice);
}

}  // namespace anchor::repair
