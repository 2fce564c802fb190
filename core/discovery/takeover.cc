#include "core/discovery/takeover.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/raft/types/successor.h"

namespace anchor {
namespace {

constexpr const char* kStopEtcdCleanly =
    ". Nothing was changed. Start etcd again on all members, and keep all other clients stopped. "
    "Run 'etcdctl put flush 1' and 'etcdctl del flush', wait two seconds, and stop each member "
    "with SIGTERM. Then start anchor";

// Orders databases by age. Among equal ones, all servers choose the same.
auto age_rank(const EtcdHoldings& holdings) {
  return std::tuple(holdings.consistent_index, holdings.applied_index, ~holdings.member);
}

std::uint64_t fingerprint_of(const EtcdStanding& standing) {
  const EtcdHoldings& held = standing.holdings;
  std::uint64_t hash = hash_bytes(as_bytes(standing.self.id.name()));
  for (const std::uint64_t number :
       {held.cluster, held.member, held.consistent_index, held.applied_index, held.last_write,
        held.last_member_change, held.restored_digest.value_or(0)}) {
    hash = mix64(hash ^ number);
  }
  return hash;
}

std::string named(const EtcdMember& member) {
  return (member.name.empty() ? hex16(member.id) : in_quotes(member.name)) + " at " +
         member.address;
}

// Returns whether the member's writes after `applied` only revoke leases, and were certainly never
// committed. A leader that is stopped last logs such entries by itself, when leases expire.
//
// A committed entry is in the logs of a quorum, and stays there. The holdings have no terms, so
// every log that reaches the index counts as having the entry. The quorum is that of `voters` only
// if no change of members is pending. The leases remain, and expire again.
bool has_only_void_revocations(const EtcdHoldings& held, std::uint64_t applied,
                               const std::vector<EtcdStanding>& voters) {
  if (!held.log_end || held.log_end->last_other_write > applied) return false;
  const auto first = std::ranges::find_if(held.log_end->revocations,
                                          [&](std::uint64_t index) { return index > applied; });
  if (first == held.log_end->revocations.end()) return false;
  std::size_t holders = 0;
  for (const EtcdStanding& voter : voters) {
    const std::optional<EtcdLogEnd>& end = voter.holdings.log_end;
    if (!end || end->commit_index >= *first || voter.holdings.last_member_change > applied)
      return false;
    holders += end->last_index >= *first ? 1 : 0;
  }
  return 2 * holders <= voters.size();
}

// Every acknowledged write is in the database or the log of some voter. Databases apply the same
// entries in order, so the source's has those of all others. It remains to show that no log has a
// later write, and that no change of members could have added an unknown voter.
// Requires: all voters have answered.
std::optional<Takeover::Refuse> refusal_of_logs(const std::vector<EtcdStanding>& voters,
                                                const EtcdStanding& source) {
  const std::uint64_t applied = source.holdings.applied_index;
  const std::string lacking = ", but the newest database, that of " + source.self.id.name() +
                              ", ends with entry " + std::to_string(applied);
  for (const EtcdStanding& voter : voters) {
    ANCHOR_ASSERT(voter.holdings.cluster == source.holdings.cluster);
    ANCHOR_ASSERT(voter.holdings.consistent_index <= source.holdings.consistent_index);
    const std::string log = "etcd's log on " + voter.self.id.name();
    if (const std::uint64_t index = voter.holdings.last_member_change; index > applied) {
      return {{"a change of members is pending: " + log + " has it as entry " +
               std::to_string(index) + lacking + kStopEtcdCleanly}};
    }
    if (const std::uint64_t index = voter.holdings.last_write;
        index > applied && !has_only_void_revocations(voter.holdings, applied, voters)) {
      return {{"an acknowledged write may be lost: " + log + " has a write as entry " +
               std::to_string(index) + lacking + kStopEtcdCleanly}};
    }
    const auto has_its_name = [&](const EtcdStanding& each) {
      return each.self.id == voter.self.id;
    };
    if (std::ranges::count_if(voters, has_its_name) > 1) {
      return {{"two members have the name " + voter.self.id.name() +
               ". Nothing was changed. Give each its own --name"}};
    }
  }
  return std::nullopt;
}

// A voter that was down or far behind has checked only its own, older database.
std::optional<Takeover::Refuse> refusal_of_size(const std::vector<EtcdStanding>& voters,
                                                const EtcdStanding& source) {
  for (const EtcdStanding& voter : voters) {
    const std::string shortage = shortage_of(source.holdings.size, voter.room.value_or(DataRoom()),
                                             DataNeed::kToTakeWrites, voter.self.id.name());
    if (!shortage.empty()) return {{shortage + kGiveMoreRoom}};
  }
  return std::nullopt;
}

}  // namespace

Takeover::Takeover(Options options, std::optional<TakeoverPlan> marked)
    : options_(std::move(options)), random_(options_.seed), plan_(std::move(marked)) {
  ANCHOR_ASSERT(!plan_ || plan_->find(plan_->source) != nullptr);
  // The source has stopped before it stored the cluster.
  has_outdated_mark_ = is_source();
  if (has_outdated_mark_) plan_.reset();
}

Takeover::Output Takeover::step(Instant now) {
  Output output;
  if (now < due_) return output;
  due_ = now + options_.interval;
  if (std::exchange(has_outdated_mark_, false)) {
    output.mark.emplace();
    due_ = now;
    return output;
  }
  decide(output);
  if (output.outcome) return output;
  const auto ask = [&](const std::string& address) {
    if (asked_.insert(address).second) output.calls.push_back(address);
  };
  for (const EtcdMember& member : newest().members) {
    if (!member.is_learner && member.id != options_.holdings.member) ask(member.address);
  }
  if (plan_ && !is_source()) ask(plan_->find(plan_->source)->address);
  return output;
}

Takeover::Output Takeover::replied(const std::string& address, const Result<Standing>& reply) {
  Output output;
  asked_.erase(address);
  answers_.insert_or_assign(address, reply);
  const auto* other = reply ? std::get_if<EtcdStanding>(&*reply) : nullptr;
  // This answer is newer than the one that showed the plan.
  if (plan_ && !is_source() && other != nullptr && other->plan != plan_ &&
      other->holdings.member == plan_->source && address == plan_->find(plan_->source)->address) {
    plan_.reset();
    output.mark.emplace();
    return output;
  }
  decide(output);
  return output;
}

// --- What the others have said ------------------------------------------------------------------

const EtcdHoldings& Takeover::newest() const {
  const EtcdHoldings* best = &options_.holdings;
  for (const auto& [address, answer] : answers_) {
    const auto* other = answer ? std::get_if<EtcdStanding>(&*answer) : nullptr;
    if (other != nullptr && other->holdings.cluster == best->cluster &&
        age_rank(other->holdings) > age_rank(*best)) {
      best = &other->holdings;
    }
  }
  return *best;
}

// Returns nullopt unless the server at the member's address has that member's directory.
std::optional<EtcdStanding> Takeover::standing_of(const EtcdMember& member) const {
  if (member.id == options_.holdings.member) return standing();
  const auto answer = answers_.find(member.address);
  if (answer == answers_.end() || !answer->second) return std::nullopt;
  const auto* other = std::get_if<EtcdStanding>(&*answer->second);
  const bool fits = other != nullptr && other->holdings.cluster == options_.holdings.cluster &&
                    other->holdings.member == member.id;
  return fits ? std::optional(*other) : std::nullopt;
}

// Requires: standing_of() has no result.
std::string Takeover::trouble_with(const EtcdMember& voter) const {
  const auto answer = answers_.find(voter.address);
  if (answer == answers_.end()) return named(voter) + " has not answered yet";
  if (!answer->second)
    return named(voter) + " does not run anchor yet (" + answer->second.error().message + ")";
  if (*answer->second == Standing(OtherStanding::kTooOld)) return named(voter) + " " + kIsTooOld;
  if (std::holds_alternative<EtcdStanding>(*answer->second))
    return named(voter) + " has the directory of another member, or of another cluster";
  if (const auto* member = std::get_if<MemberStanding>(&*answer->second)) {
    return named(voter) + " runs the cluster " + hex16(member->cluster_id.value()) +
           ", which was made without this directory: restore the same file there too, or replace "
           "this member with an empty one";
  }
  return named(voter) + " has no directory of etcd: restore the same file there too";
}

bool Takeover::lacks_answers() const {
  return std::ranges::any_of(newest().members, [this](const EtcdMember& member) {
    return !member.is_learner && !standing_of(member);
  });
}

std::string Takeover::progress() const {
  if (!lacks_answers()) return "all voters have answered";
  std::string troubles;
  for (const EtcdMember& member : newest().members) {
    if (!member.is_learner && !standing_of(member))
      troubles += (troubles.empty() ? "" : "; ") + trouble_with(member);
  }
  if (plan_ && !is_source()) {
    return "the directory is marked, and only " + plan_->find(plan_->source)->id.name() +
           " can complete or abort the takeover: " + troubles;
  }
  return "nothing changes until all voters run anchor: " + troubles +
         ". If one is lost, or has never started, remove it while etcd runs";
}

// --- Deciding -----------------------------------------------------------------------------------

void Takeover::decide(Output& output) {
  output.outcome = outcome_among_members();
  // A marked directory waits for its source.
  if (output.outcome || (plan_ && !is_source())) return;
  std::optional<Refuse> refusal = refusal_of_restore();
  if (!refusal) refusal = refusal_of_members();
  std::vector<EtcdStanding> voters;
  bool complete = true;
  for (const EtcdMember& member : newest().members) {
    std::optional<EtcdStanding> voter = member.is_learner ? std::nullopt : standing_of(member);
    complete = complete && (member.is_learner || voter);
    if (voter) voters.push_back(*std::move(voter));
  }
  const auto source = std::ranges::max_element(
      voters, {}, [](const EtcdStanding& voter) { return age_rank(voter.holdings); });
  complete = complete && source != voters.end();
  if (!refusal && complete) refusal = refusal_of_logs(voters, *source);
  if (!refusal && complete) refusal = refusal_of_size(voters, *source);
  if (!refusal && complete && source->holdings.member == options_.holdings.member)
    return lead(voters, output);
  plan_.reset();
  if (refusal) output.outcome = *refusal;
  if (refusal || !complete || !source->plan || source->plan->source != source->holdings.member ||
      std::ranges::count(source->plan->fingerprints, fingerprint_of(standing())) == 0 ||
      source->plan->find(options_.holdings.member) == nullptr) {
    return;
  }
  plan_ = source->plan;
  output.mark = plan_;
}

std::optional<Takeover::Outcome> Takeover::outcome_among_members() const {
  for (const auto& [address, answer] : answers_) {
    const auto* other = answer ? std::get_if<MemberStanding>(&*answer) : nullptr;
    if (other == nullptr) continue;
    if (plan_ && !is_source() && other->cluster_id == plan_->cluster_id) return Follow{*plan_};
    const auto is_own_place = [&](const raft::Member& member) {
      return member.is_unnamed() && member.number == options_.holdings.member;
    };
    if (!plan_ && std::ranges::any_of(other->members.members, is_own_place)) return Join{};
  }
  return std::nullopt;
}

// A restore derives the ids from the URLs. So a member that was not restored may have the same ids,
// and a higher index.
std::optional<Takeover::Refuse> Takeover::refusal_of_restore() const {
  const std::optional<std::uint64_t>& own = options_.holdings.restored_digest;
  for (const auto& [address, answer] : answers_) {
    const auto* other = answer ? std::get_if<EtcdStanding>(&*answer) : nullptr;
    if (other == nullptr || other->holdings.restored_digest == own) continue;
    const std::string& here = options_.self.id.name();
    const std::string& there = other->self.id.name();
    const std::string cause =
        own && other->holdings.restored_digest
            ? here + " and " + there + " were restored from different data"
            : (own ? here : there) + " was restored, but " + (own ? there : here) + " was not";
    return Refuse{cause +
                  ". Nothing was changed. Restore the same file with the same options on all "
                  "members, and start no etcd on it"};
  }
  return std::nullopt;
}

std::optional<Takeover::Refuse> Takeover::refusal_of_members() const {
  const EtcdHoldings& view = newest();
  if (std::ranges::count(view.members, options_.holdings.member, &EtcdMember::id) == 0) {
    return Refuse{"etcd does not list this member, " + hex16(options_.holdings.member) +
                  ": it was removed, or has never caught up. Nothing was changed. Remove it if it "
                  "is listed elsewhere, run 'etcdctl member add', and start it with an empty "
                  "directory"};
  }
  return std::nullopt;
}

// etcd must acknowledge nothing after the logs were checked. A voter marks its directory only for a
// plan with the fingerprint of what it holds, and removes the mark only when the source has given
// that plan up. A plan never returns, since each has a random id. So when all voters have shown
// this plan, their directories are as they were checked, and no etcd starts on them again.
void Takeover::lead(const std::vector<EtcdStanding>& voters, Output& output) {
  ANCHOR_ASSERT(!lacks_answers() && (!plan_ || is_source()));
  std::vector<std::uint64_t> fingerprints;
  fingerprints.reserve(voters.size());
  for (const EtcdStanding& voter : voters) fingerprints.push_back(fingerprint_of(voter));
  if (!plan_ || plan_->fingerprints != fingerprints) {
    plan_ = plan_for(voters);
    plan_->fingerprints = std::move(fingerprints);
  }
  const auto has_marked = [&](const EtcdStanding& voter) {
    return voter.holdings.member == plan_->source || voter.plan == plan_;
  };
  if (std::ranges::all_of(voters, has_marked)) output.outcome = Create{*plan_};
}

TakeoverPlan Takeover::plan_for(const std::vector<EtcdStanding>& voters) {
  const std::uint64_t random = random_.next() | 1;
  std::vector<raft::Member> founders;
  std::vector<raft::Member> learners;
  for (const EtcdMember& each : newest().members) {
    raft::Member member{.id = raft::ServerId("unstarted-" + hex16(each.id)),
                        .address = each.address,
                        .number = each.id,
                        .urls = each.urls};
    const auto voter = std::ranges::find(
        voters, each.id, [](const EtcdStanding& standing) { return standing.holdings.member; });
    if (voter == voters.end()) {
      learners.push_back(std::move(member));
      continue;
    }
    // As in etcd, a member has the name with which it was last started.
    member.id = voter->self.id;
    member.http_address = voter->self.http_address;
    member.join_token = random;
    founders.push_back(std::move(member));
  }
  raft::Configuration members = raft::founding_configuration(std::move(founders));
  for (raft::Member& learner : learners) {
    if (members.find(learner.id) == nullptr)
      members = raft::with_learner(std::move(members), std::move(learner));
  }
  members.accepts_hosts = true;
  return {.cluster_id = options_.predecessor ? successor_id(*options_.predecessor, random)
                                             : raft::ClusterId(random),
          .source = options_.holdings.member,
          .members = std::move(members),
          .has_access_control = options_.has_access_control};
}

raft::Configuration members_before_snapshot(const TakeoverPlan& plan) {
  raft::Configuration members = plan.members;
  members.voters = {plan.find(plan.source)->id};
  members.learners.clear();
  for (raft::Member& member : members.members) {
    if (member.number == plan.source) continue;
    member.awaits_promotion = plan.members.is_voter(member.id);
    members.learners.push_back(member.id);
  }
  return members;
}

}  // namespace anchor
