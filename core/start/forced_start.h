#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/discovery/standing.h"
#include "core/start/start_plan.h"

namespace anchor::start {

// Decides whether --force-new-cluster may act, from what the old members say about themselves.
//
// The new cluster gets this member's whole log, so it loses exactly the acknowledged writes that
// only other members hold. That loss must be both wanted and unavoidable:
//  1. The flag is new: plan_start() ignores one that the previous start had too.
//  2. The directory has all that this member has stored: plan_start() refuses an incomplete one.
//  3. No answering server knows a leader, and the answering voters form no quorum with this one. A
//     quorum has every acknowledged write, and would elect a leader without the flag.
//  4. No answering server runs a successor, or is about to. Each would acknowledge writes that the
//     other lacks.
// Only the operator can know that the silent members are gone.
//
// Rules 3 and 4 also decide the first start of a directory that a restore or a recovery has written
// for an old member's address. That start makes a new cluster in the member's place too.
class ForcedStart {
 public:
  // Members that run have until `patience_ends` to elect a leader. Requires: the plan is Force.
  ForcedStart(const storage::Salvaged& data, const Options& options, Instant patience_ends);
  // For such a first start. Requires: the plan is ResumeCopy.
  ForcedStart(const MemberStanding& old, const Options& options, Instant patience_ends);

  // Returns the addresses to ask.
  const std::set<std::string>& begin_round();
  // Returns why the start is refused; nullopt if it may go on. The text continues the address.
  std::optional<std::string> take(const std::string& address, const Standing& standing);
  // Returns false if another round is needed. Requires: all calls have ended without a refusal.
  bool may_act(Instant now) const;
  // Returns the addresses of the old members that have answered in this round.
  const std::vector<std::string>& running() const { return running_; }

 private:
  std::string advice_beside_leader() const;
  std::string advice_beside_quorum(const std::string& names) const;
  bool has_quorum(const raft::Configuration& members) const;

  raft::ClusterId cluster_id_;
  raft::ServerId self_;
  // This member's configuration, and those in the answers, which may be newer.
  std::vector<raft::Configuration> configurations_;
  std::set<std::string> addresses_;
  Instant patience_ends_;
  bool is_first_start_ = false;
  std::vector<std::string> running_;
  std::set<raft::ServerId> answering_;
};

}  // namespace anchor::start
