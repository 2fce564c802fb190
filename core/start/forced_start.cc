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

ForcedStart::ForcedStart(const MemberStanding& old, const Options& options, Instant patience_ends)
    : cluster_id_(old.cluster_id),
      configurations_{old.members},
      patience_ends_(patience_ends),
      is_first_start_(true) {
  // The options may name all servers by one DNS name, which leads to this server too.
  for (const raft::Member& member : old.members.members) {
    if (member.address == options.self.address) {
      self_ = member.id;
    } else {
      addresses_.insert(member.address);
    }
  }
  ANCHOR_ASSERT(!self_.empty());
}

const std::set<std::string>& ForcedStart::begin_round() {
  configurations_.resize(1);
  running_.clear();
  answering_.clear();
  return addresses_;
}

std::optional<std::string> ForcedStart::take(const std::string& address, const Standing& standing) {
  const auto* member = std::get_if<MemberStanding>(&standing);
  const bool is_old_member = member != nullptr && member->cluster_id == cluster_id_;
  if (auto objection = objection_to_force(cluster_id_, self_, standing))
    return is_old_member ? *objection + ". " + advice_beside_leader() : *objection;
  if (is_old_member) {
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
  return "runs, and this member forms a quorum with " + names + ". " + advice_beside_quorum(names);
}

std::string ForcedStart::advice_beside_leader() const {
  if (!is_first_start_) return "Remove the flag, or stop the other members";
  return "To keep that cluster, put the old directory of " + self_.name() +
         " back; if that is lost, run 'anchorctl member remove " + self_.name() +
         "' there, and start this server with an empty directory. To replace that cluster, first "
         "stop all its servers";
}

std::string ForcedStart::advice_beside_quorum(const std::string& names) const {
  if (!is_first_start_)
    return "Remove the flag to keep all writes; if no leader is elected then, stop " + names;
  return "To keep all writes, put the old directory of " + self_.name() +
         " back. If that is lost, " + names +
         " may have newer writes: see 'anchorctl recover --help'. To go on without them, first "
         "stop " +
         names;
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
