#include "core/start/forced_start.h"

#include <algorithm>
#include <functional>

#include "core/base/assert.h"

namespace anchor::start {

ForcedStart::ForcedStart(const storage::Salvaged& data, const Options& options,
                         Instant patience_ends)
    : cluster_id_(data.cluster_id),
      self_(data.id),
      configurations_{*data.log.configuration()},
      // A member that was added later is only in the options.
      addresses_(options.peers.begin(), options.peers.end()),
      patience_ends_(patience_ends) {
  ANCHOR_ASSERT(options.force_new_cluster && !data.incomplete && data.gap.empty() &&
                !data.diverged);
  ANCHOR_ASSERT(data.applied_index == data.log.last().index, "the state has the whole log");
  const raft::Configuration& members = configurations_.front();
  for (const raft::Member& member : members.members) addresses_.insert(member.address);
  if (const raft::Member* self = members.find(self_)) addresses_.erase(self->address);
  addresses_.erase(options.self.address);
}

const std::set<std::string>& ForcedStart::begin_round() {
  configurations_.resize(1);
  running_.clear();
  answering_.clear();
  return addresses_;
}

std::optional<std::string> ForcedStart::take(const std::string& address, const Standing& standing) {
  if (auto objection = objection_to_force(cluster_id_, self_, standing)) return objection;
  const auto* member = std::get_if<MemberStanding>(&standing);
  if (member != nullptr && member->cluster_id == cluster_id_) {
    configurations_.push_back(member->members);
  } else if (standing != Standing(OtherStanding::kDamaged)) {
    // A damaged member counts, since it may only wait for this one's entries.
    return std::nullopt;
  }
  running_.push_back(address);
  for (const raft::Configuration& members : configurations_) {
    for (const raft::Member& each : members.members) {
      if (each.id != self_ && std::ranges::count(running_, each.address) > 0)
        answering_.insert(each.id);
    }
  }
  if (std::ranges::none_of(configurations_, std::bind_front(&ForcedStart::has_quorum, this)))
    return std::nullopt;
  const std::string names = raft::names_of(std::vector(answering_.begin(), answering_.end()));
  return "runs, and this member forms a quorum with " + names +
         ". Remove the flag to keep all writes; if no leader is elected then, stop " + names;
}

bool ForcedStart::has_quorum(const raft::Configuration& members) const {
  return std::ranges::any_of(answering_, [&](const auto& id) { return members.is_voter(id); }) &&
         raft::is_quorum(members,
                         [&](const auto& id) { return id == self_ || answering_.contains(id); });
}

bool ForcedStart::may_act(Instant now) const {
  ANCHOR_ASSERT(!has_quorum(configurations_.front()));
  return running_.empty() || now >= patience_ends_;
}

}  // namespace anchor::start
