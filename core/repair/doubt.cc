#include "core/repair/doubt.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/kv/commands/command.h"

namespace anchor::repair {

Doubt::Doubt(const Damage& damage, Duration grace)
    : term_(damage.state.hard_state.term),
      feature_level_(damage.feature_level),
      damaged_(damage.damaged_commit),
      gives_up_(damage.gives_up_commit),
      intact_end_(damage.doubted_end->index),
      stored_end_(*damage.doubted_end),
      ends_with_snapshot_(stored_end_.index == damage.snapshot_index),
      time_left_(grace) {
  ANCHOR_ASSERT(damage.holes.empty() && damage.end_unknown.empty());
  ANCHOR_ASSERT(!damage.state.hard_state.log_end_unknown);
  ANCHOR_ASSERT(ends_with_snapshot_ || stored_end_.term <= term_);
  if (damage.fetched) {
    acknowledged_ = committed_ = damage.fetched->acknowledged;
    resume(damage.fetched->after, damage.fetched->entries);
  }
  if (!damage.holdings.members) return;
  for (const raft::Member& member : damage.holdings.members->members) {
    if (member.id != damage.state.self.id && !member.is_unnamed()) others_.insert(member.peer());
  }
  unheard_ = others_;
  if (others_.empty()) passes_left_ = 0;
}

raft::LogPosition Doubt::end_of(const Continuation& continuation) const {
  if (continuation.entries.empty()) return stored_end_;
  return {continuation.entries.back().index, continuation.entries.back().term};
}

void Doubt::begin_round(Instant now) {
  counted_.reset();
  if (!grace_end_) grace_end_ = now + time_left_;
  time_left_ = std::max(Duration(), *grace_end_ - now);
}

void Doubt::ask(Question& question) const {
  question.tail = {end_of(visited_), term_};
}

// Appends those entries that continue the log. Returns whether the commit may have had more.
bool Doubt::extend(const std::vector<raft::Entry>& entries) {
  for (const raft::Entry& entry : entries) {
    if (entry.index != end_of(visited_).index.next()) continue;
    // A new feature level is written to the database, and never to the write-ahead file.
    const auto* command = std::get_if<raft::Command>(&entry.payload);
    if (command != nullptr && kv::feature_level_set_by(command->payload) > feature_level_)
      return false;
    if (entry.term > term_ || visited_.bytes > storage::kTornBytesMost) return false;
    visited_.bytes += raft::entry_bytes(entry);
    visited_.entries.push_back(entry);
  }
  return true;
}

bool Doubt::take(const Answer& answer) {
  ANCHOR_ASSERT(answer.refusal.empty());
  if (!answer.tail) return false;
  // What an earlier leader counts may have been truncated since.
  const bool decides = answer.leads && answer.tail->term >= term_;
  if (decides || !answer.leads) acknowledged_ = std::max(acknowledged_, answer.acknowledged);
  if (!answer.leads) note_committed(answer.acknowledged);
  if (decides) counted_ = answer.acknowledged;

  const std::size_t before = visited_.entries.size();
  if (!wanted_) wanted_ = answer.tail->end;
  if (!extend(answer.entries)) wanted_ = end_of(visited_);
  if (decides && (!enough_ || raft::at_least_as_up_to_date(*enough_, *wanted_))) enough_ = wanted_;
  if (!raft::at_least_as_up_to_date(end_of(visited_), *wanted_))
    return visited_.entries.size() > before;
  heard_all_of(answer.tail->from);
  return false;
}

void Doubt::note_committed(raft::Index acknowledged) {
  is_unstored_ |= acknowledged > std::max(committed_, stored_end_.index);
  committed_ = std::max(committed_, acknowledged);
}

void Doubt::keep_visited() {
  if (raft::at_least_as_up_to_date(end(), end_of(visited_))) return;
  ANCHOR_ASSERT(visited_.entries.front().index == stored_end_.index.next());
  ANCHOR_ASSERT(end_of(visited_).term <= term_);
  best_ = visited_;
  is_unstored_ = true;
}

// A long tail takes many answers. Until the last one, it is stored only when it has doubled.
std::optional<Fetched> Doubt::take_unstored() {
  if (visited_.bytes >= 2 * best_.bytes) keep_visited();
  return std::exchange(is_unstored_, false) ? std::optional(fetched()) : std::nullopt;
}

void Doubt::heard_all_of(const raft::Peer& member) {
  if (unheard_.erase(member) == 0 || !unheard_.empty()) return;
  if (--passes_left_ > 0) unheard_ = others_;
}

// All logs with an entry of this term are parts of one log. Other continuations may be dead ends.
void Doubt::end_visit() {
  keep_visited();
  if (end().term != term_) visited_ = {};
  wanted_.reset();
}

// The entries that follow the snapshot stay, because those who gave them may not answer again.
void Doubt::continue_from(raft::LogPosition snapshot) {
  ANCHOR_ASSERT(snapshot.index > stored_end_.index);
  certain_end_ = snapshot;
  ends_with_snapshot_ = true;
  resume(std::exchange(stored_end_, snapshot), best_.entries);
}

// Keeps those of the entries that continue the stored log.
void Doubt::resume(raft::LogPosition after, const std::vector<raft::Entry>& entries) {
  Continuation rest;
  bool follows = after == stored_end_;
  for (const raft::Entry& entry : entries) {
    if (follows) {
      rest.bytes += raft::entry_bytes(entry);
      rest.entries.push_back(entry);
    }
    follows |= stored_end_ == raft::LogPosition{entry.index, entry.term};
  }
  best_ = visited_ = std::move(rest);
  end_visit();  // the next member need not continue what may be a dead end
}

// Only a round that began after the grace period ends the doubt, so that every member that has
// started in time is asked. A loss that is certain waits for a leader, like other damage.
void Doubt::end_round() {
  if (is_over() || time_left_ > Duration()) return;
  note_committed(counted_.value_or(raft::Index()));
  timed_out_ = counted_ || !lacks_acknowledged();
  if (awaits_damaged() && !counted_) timed_out_ = false;
}

// Returns the index up to which the log has all that the commit had, by point 3. A snapshot is
// committed, so it has those entries or has replaced them.
raft::Index Doubt::restored_end() const {
  return (end().term == term_ ? end() : stored_end_).index;
}

// By point 2, a commit without an entry of this term has not helped to commit anything.
bool Doubt::awaits_damaged() const {
  return damaged_ && damaged_->term >= term_ && !gives_up_ && damaged_->index > restored_end();
}

// Entries of an earlier term may be a dead end in the place of the acknowledged ones.
bool Doubt::lacks_acknowledged() const {
  const bool is_sure = end().term == term_ || end() == certain_end_ || (is_over() && !timed_out_);
  return committed_ > (is_sure ? end() : stored_end_).index;
}

bool Doubt::is_over() const {
  if (damaged_ && damaged_->index > intact_end_ &&
      std::max(damaged_->index, committed_) <= restored_end())
    return true;
  // A snapshot of a later term has all that was committed in this one.
  return timed_out_ || passes_left_ == 0 || stored_end_.term > term_ ||
         (enough_ && raft::at_least_as_up_to_date(end(), *enough_));
}

Doubt::Finding Doubt::finding() const {
  Finding found{.fetched = end().index - intact_end_,
                .was_acknowledged = acknowledged_ > intact_end_,
                .lacks_damaged = damaged_ && damaged_->index > restored_end(),
                .timed_out = timed_out_};
  for (const raft::Peer& member : unheard_) found.unheard.push_back(member.id);
  return found;
}

std::string describe(const Doubt::Finding& finding) {
  const std::string commit =
      finding.lacks_damaged ? "a damaged last commit" : "an incomplete last commit";
  std::string fetched = finding.fetched == 0
                            ? "has dropped " + commit
                            : "has replaced " + commit + " by " + std::to_string(finding.fetched) +
                                  (finding.fetched == 1 ? " entry" : " entries") +
                                  " of other members";
  if (!finding.timed_out) return fetched;
  return fetched + ", without a full answer from " +
         (finding.unheard.empty() ? "the others" : raft::names_of(finding.unheard)) +
         (finding.lacks_damaged ? "; " : "; if the disk damaged that commit, ") +
         "acknowledged writes may be lost";
}

}  // namespace anchor::repair
