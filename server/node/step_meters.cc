#include "server/node/step_meters.h"

#include <utility>
#include <variant>

namespace anchor::server {

void CommitTimes::follow(const raft::Raft& raft, Instant now) {
  const raft::Term term = raft.is_leader() ? raft.term() : raft::Term();
  const raft::Index last = raft.log().last().index;
  if (term != term_ || last < last_) {
    appended_.clear();
    recent_ = {};
    term_ = term;
    last_ = last;
  }
  if (last > last_) appended_.emplace_back(last, now);
  last_ = last;
  for (; !appended_.empty() && appended_.front().first <= raft.commit_index();
       appended_.pop_front()) {
    const Duration took = now - appended_.front().second;
    slowest_.add(now, took);
    if (term != raft::Term()) recent_.add(took);
  }
}

StepMeters::StepMeters(const Replica& replica)
    : began_at_(replica.raft().commit_index()),
      digest_number_(replica.store().digest_check().number) {}

void StepMeters::stepped(const Replica& replica, const Output& output, Instant began,
                         Instant ended) {
  steps_.add(ended - began);
  slowest_steps_.add(ended, ended - began);
  commits_.follow(replica.raft(), began);
  if (output.snapshot_save) snapshot_began_ = began;
  for (const raft::Event& event : output.events) take(event);
  const std::uint64_t number = replica.store().digest_check().number;
  if (std::exchange(digest_number_, number) != number) ++digest_checks_;
}

// A leader that is lost for a while and then followed again counts once.
void StepMeters::take(const raft::Event& event) {
  if (std::holds_alternative<raft::StateDistrusted>(event)) ++digest_mismatches_;
  const bool known = std::holds_alternative<raft::BecameLeader>(event) ||
                     std::holds_alternative<raft::FollowsLeader>(event);
  if (!known || raft::term_of(event) == led_term_) return;
  led_term_ = raft::term_of(event);
  ++leader_changes_;
}

void StepMeters::snapshot_saved(Instant now) {
  if (snapshot_began_) snapshots_.add(now - *snapshot_began_);
  snapshot_began_.reset();
}

}  // namespace anchor::server
