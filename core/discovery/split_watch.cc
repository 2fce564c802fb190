#include "core/discovery/split_watch.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/raft/raft.h"
#include "core/raft/types/successor.h"

namespace anchor {
namespace {

// Maximum addresses that callers can make this server remember or dial in one round.
constexpr std::size_t kMostSuspects = 16;

// Only a bootstrap has its configuration in the first entry (start::kCopyStart). Later ones may
// only register the founder's addresses; the log shows that until it is compacted.
bool has_founded_alone(const raft::Raft& raft) {
  constexpr raft::Index kFirst{1};
  const auto is_alone = [&](const raft::Log::Configured& each) {
    return each.configuration->members.size() == 1 && each.configuration->has(raft.state().self);
  };
  const raft::Log& log = raft.log();
  if (log.configuration_index() == kFirst) return is_alone(log.configuration_at(log.last().index));
  return log.founding_index() == kFirst &&
         std::ranges::all_of(log.configurations_from(kFirst), is_alone);
}

}  // namespace

SplitWatch::Own SplitWatch::own_of(const raft::Raft& raft, std::string address,
                                   bool expects_founders, bool holds_data) {
  const raft::Configuration& newest = raft.configuration();
  Own own{.cluster_id = raft.state().cluster_id,
          .id = raft.state().self.id,
          .address = std::move(address),
          .is_lone_founder = !expects_founders && has_founded_alone(raft),
          .holds_data = holds_data};
  const auto& committed = raft.log().configuration_at(raft.commit_index()).configuration;
  if (!committed) return own;
  for (const raft::Member& member : committed->members) {
    if (member.id != own.id &&
        std::ranges::count(newest.members, member.address, &raft::Member::address) > 0)
      own.members.emplace(member.address, member.id);
  }
  return own;
}

void SplitWatch::suspect(const std::string& address) {
  if (suspects_.size() + asked_.size() < kMostSuspects && !asked_.contains(address))
    suspects_.insert(address);
}

void SplitWatch::called_by(const Own& own, raft::ClusterId cluster_id, const std::string& address) {
  if (cluster_id == own.cluster_id) return;
  if (own.is_lone_founder || is_restored(own.cluster_id, cluster_id)) suspect(address);
}

bool SplitWatch::is_due(Instant now) const {
  return !next_round_ || now >= *next_round_ || !suspects_.empty();
}

std::vector<std::string> SplitWatch::take_questions(
    const Own& own, Instant now, const std::function<bool(const raft::ServerId&)>& is_connected) {
  // The connections need a moment after a start.
  if (!next_round_) next_round_ = now + kInterval;
  std::set<std::string> wanted = std::exchange(suspects_, {});
  if (now >= *next_round_) {
    next_round_ = now + kInterval;
    asked_.clear();
    for (const auto& [address, id] : own.members) {
      if (!is_connected(id)) wanted.insert(address);
    }
    if (old_ && own.members.empty() && is_restored(own.cluster_id, old_->cluster_id) &&
        std::ranges::count(old_->members.members, own.address, &raft::Member::address) > 0) {
      for (const raft::Member& member : old_->members.members) wanted.insert(member.address);
      wanted.erase(own.address);
    }
  }
  std::vector<std::string> questions;
  for (const std::string& address : wanted) {
    asked_.insert(address);
    if (open_.insert(address).second) questions.push_back(address);
  }
  return questions;
}

SplitWatch::Finding SplitWatch::replied(const Own& own, const std::string& address,
                                        const std::optional<Standing>& standing) {
  open_.erase(address);
  const auto* other = standing ? std::get_if<MemberStanding>(&*standing) : nullptr;
  if (other == nullptr || other->cluster_id == own.cluster_id) return {};
  if (is_recovered(other->cluster_id, own.cluster_id) && own.members.contains(address))
    return Yield{.cause = Yield::Cause::kClusterWasRecovered, .address = address};
  if (is_successor(other->cluster_id, own.cluster_id)) return Successor{};
  return judge_listing(own, address, *other);
}

SplitWatch::Finding SplitWatch::judge_listing(const Own& own, const std::string& address,
                                              const MemberStanding& other) {
  const auto listed = std::ranges::find(other.members.members, own.address, &raft::Member::address);
  if (listed == other.members.members.end()) return {};
  const bool has_founded = own.is_lone_founder && listed->id == own.id;
  if (!has_founded && !is_restored(own.cluster_id, other.cluster_id)) return {};
  Yield yield{has_founded ? Yield::Cause::kFoundedMember : Yield::Cause::kRestoredMember, address,
              listed->id};
  // No client loses anything, and the other cluster may lack a leader because it lacks this member.
  if (has_founded && !own.holds_data) return yield;
  const raft::Member* leader = other.leader ? other.members.find(*other.leader) : nullptr;
  if (leader == nullptr || leader->id == listed->id) return {};
  if (leader->address == address) return yield;
  // A follower's list of members may be outdated.
  suspect(leader->address);
  return {};
}

}  // namespace anchor
