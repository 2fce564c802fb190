#include "core/replica/upkeep/digest_agreement.h"

#include <algorithm>

#include "core/raft/types/configuration.h"
#include "core/raft/waits.h"

namespace anchor {
namespace {

void report_distrust(ReplicaState& replica, const char* reason) {
  replica.events.push_back(
      raft::StateDistrusted{replica.raft.term(), replica.applied_index, reason});
}

bool tells_of_new_copy(const raft::Event& event) {
  const auto* sent = std::get_if<raft::SnapshotSent>(&event);
  return sent != nullptr && sent->installed;
}

}  // namespace

void DigestAgreement::begin(Instant now) {
  leading_ = Leading{.next_check = now + interval_};
}

void DigestAgreement::state_changed() {
  if (leading_) leading_->compare = true;
}

bool DigestAgreement::voters_differ(const raft::Configuration& configuration) const {
  std::optional<std::uint64_t> first;
  return std::ranges::any_of(leading_->reports, [&](const auto& report) {
    return configuration.is_voter(report.first) &&
           report.second.digest != *(first = first.value_or(report.second.digest));
  });
}

bool DigestAgreement::all_voters_reported(const raft::Configuration& configuration) const {
  return std::ranges::all_of(configuration.members, [&](const raft::Member& member) {
    return !configuration.is_voter(member.id) || leading_->reports.contains(member.id);
  });
}

std::optional<Instant> DigestAgreement::due() const {
  if (!leading_) return std::nullopt;
  return leading_->patience_ends.value_or(check_due());
}

// Returns when the next checkpoint is due: not before the last one has had time to get a verdict.
Instant DigestAgreement::check_due() const {
  const Instant judged =
      leading_->open ? leading_->published + patience_ + leading_->slowness : Instant();
  return std::max(leading_->next_check, judged);
}

bool DigestAgreement::take_check_due(Instant now) {
  if (!leading_ || leading_->patience_ends || now < check_due()) return false;
  leading_->next_check = now + interval_;
  return leading_->compare || leading_->open;
}

void DigestAgreement::published(raft::Index index, Instant now) {
  leading_->open = index;
  leading_->compare = false;
  leading_->published = now;
  leading_->reports.clear();
}

void DigestAgreement::report(const raft::ServerId& from, const raft::DigestReport& report) {
  if (leading_ && leading_->open == report.index) leading_->reports[from] = report;
}

std::optional<kv::JudgeDigest> DigestAgreement::take_verdict(
    const raft::Configuration& configuration, const raft::ServerId& self, Instant now) {
  if (!leading_ || !leading_->open) return std::nullopt;
  const auto& reports = leading_->reports;
  const auto judged = [&](std::optional<std::uint64_t> digest) {
    leading_->compare |= !digest;
    leading_->patience_ends.reset();
    return kv::JudgeDigest{std::exchange(leading_->open, std::nullopt)->value(), digest};
  };
  bool disputed = voters_differ(configuration);
  const bool unanimous = all_voters_reported(configuration) && !disputed;
  bool possible = !disputed;  // the voters may still become unanimous
  for (const auto& [reporter, report] : reports) {
    const std::uint64_t digest = report.digest;
    if (unanimous && configuration.is_voter(reporter)) return judged(digest);
    const auto witnesses_it = [&](const raft::ServerId& id) {
      const auto found = reports.find(id);
      return found != reports.end() && found->second.digest == digest && !found->second.may_be_copy;
    };
    const auto may_witness_it = [&](const raft::ServerId& id) {
      return witnesses_it(id) || !reports.contains(id);
    };
    if (raft::is_quorum(configuration, witnesses_it)) return judged(digest);
    possible = possible || raft::is_quorum(configuration, may_witness_it);
  }
  // A learner that differs would go on serving without a verdict, and may be the only right one.
  const auto has_reported = [&](const raft::ServerId& id) { return reports.contains(id); };
  const auto differs = [&](const auto& each) {
    return each.second.digest != reports.begin()->second.digest;
  };
  disputed |= raft::is_quorum(configuration, has_reported) && std::ranges::any_of(reports, differs);
  if (!reports.contains(self) || !disputed) {
    leading_->patience_ends.reset();
    return std::nullopt;
  }
  if (!leading_->patience_ends) leading_->patience_ends = now + patience_ + leading_->slowness;
  if (possible && now < *leading_->patience_ends) return std::nullopt;
  return judged(std::nullopt);
}

// --- In a replica -------------------------------------------------------------------------------

void DigestAgreement::applied(const kv::CommandResult& result) {
  if (const auto* noted = std::get_if<kv::DigestNoted>(&result)) {
    noted_ = *noted;
    // The checkpoint covers the changes that were applied since it was published.
    if (leading_ && leading_->open == raft::Index(noted->number)) leading_->compare = false;
  } else {
    state_changed();
  }
}

void DigestAgreement::send_report(ReplicaState& replica) {
  if (!noted_) return;
  const raft::DigestReport own{raft::Index(noted_->number), noted_->digest, replica.may_be_copy()};
  if (replica.raft.is_leader()) {
    report(replica.raft.state().self.id, own);
  } else if (replica.leader) {
    replica.raft.send(replica.leader->peer, own);
  }
  noted_.reset();
}

void DigestAgreement::receive(const ReplicaState& replica, const raft::Message& message,
                              const raft::DigestReport& received) {
  if (message.term != replica.raft.term()) return;
  report(message.from.id, received);
}

// A leader whose own state is known to be wrong publishes nothing: it transfers leadership.
void DigestAgreement::propose(ReplicaState& replica) {
  const raft::Raft& raft = replica.raft;
  // A follower's copy becomes a witness by the next verdict, which an idle cluster would not seek.
  if (std::ranges::any_of(raft.state().output.events, tells_of_new_copy)) state_changed();
  if (!raft.is_leader() || raft.paused() || raft.state().needs_snapshot()) return;
  if (leading_ && leading_->open)
    leading_->slowness = raft::wait_for_slowest(raft.state(), std::get<raft::Leader>(raft.role()));
  const bool alone = raft.configuration().members.size() == 1 && replica.serves();
  if (take_check_due(replica.now) && !alone) {
    const raft::Index index = raft.log().last().index.next();
    // If the proposal is refused, the next attempt follows after another interval.
    if (replica.propose(kv::CheckDigest{index.value()})) published(index, replica.now);
  }
  const auto verdict = take_verdict(raft.configuration(), raft.state().self.id, replica.now);
  if (verdict && !replica.propose(*verdict)) state_changed();  // compare again
}

std::optional<Instant> DigestAgreement::deadline(const ReplicaState& replica) const {
  if (replica.raft.paused() || replica.raft.state().needs_snapshot()) return std::nullopt;
  return due();
}

// A snapshot may lie below the stored commit index, where a start would take it for this server's
// own: if it replaces a wrong or dropped state, or if entries overtake it. So the note is stored
// before that snapshot is complete.
void note_copy(ReplicaState& replica) {
  const raft::State& raft = replica.raft.state();
  // A transfer may have been given up. Its file matters only until there is a newer one.
  const auto& file = raft.snapshots.receiving();
  const bool receives = file && file->position.index >= raft.snapshot_index();
  const bool is_copy = replica.may_be_copy() || raft.needs_snapshot() || receives;
  replica.raft.note_copy(is_copy && replica.store.settings().has(kv::Capability::kNotedCopies));
}

void report_no_majority(ReplicaState& replica) {
  report_distrust(replica,
                  "no majority of the members has the same data; remove members known to be wrong");
}

void apply_verdict(ReplicaState& replica, const kv::DigestJudged& judged) {
  switch (judged.verdict) {
    case kv::DigestVerdict::kAgrees:
      if (raft::Index(replica.store.digest_check().number) >= replica.copied_index)
        replica.copied_index = {};
      return replica.raft.set_no_majority(false);
    case kv::DigestVerdict::kDiffers:
      replica.raft.set_no_majority(false);
      replica.raft.distrust_state(replica.applied_index);
      return report_distrust(replica,
                             "the data differs from the majority's; waiting for a snapshot");
    case kv::DigestVerdict::kNoMajority:
      if (!replica.serves()) return;
      replica.raft.set_no_majority(true);
      return report_no_majority(replica);
    case kv::DigestVerdict::kObsolete:
      return;
  }
}

}  // namespace anchor
