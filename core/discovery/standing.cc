#include "core/discovery/standing.h"

#include <algorithm>

#include "core/raft/types/successor.h"

namespace anchor {

const raft::Member* TakeoverPlan::find(std::uint64_t member) const {
  const auto found = std::ranges::find(members.members, member, &raft::Member::number);
  return found == members.members.end() ? nullptr : &*found;
}

std::optional<std::string> objection_to_force(raft::ClusterId cluster_id,
                                              const raft::ServerId& self, const Standing& other) {
  if (other == Standing(OtherStanding::kForcing))
    return "is about to become a new cluster too. Let only one server do so";
  if (other == Standing(OtherStanding::kTooOld))
    return "runs a version older than 0.5.0, and its cluster may still work. Stop it first";
  const auto* member = std::get_if<MemberStanding>(&other);
  if (member == nullptr) return std::nullopt;
  if (is_successor(member->cluster_id, cluster_id)) {
    return "already runs a cluster that was recovered or restored from this one. To join it, "
           "start this server with an empty directory; with etcd's command line, first run "
           "'etcdctl member add' there";
  }
  // A member may not have noticed yet that its leader has stopped.
  if (member->cluster_id != cluster_id || !member->leader || member->leader == self)
    return std::nullopt;
  return "knows the leader " + member->leader->name() + ", so the cluster still works";
}

}  // namespace anchor
