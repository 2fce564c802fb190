#include "core/raft/peer_checks.h"

#include <utility>

#include "core/raft/raft.h"
#include "core/raft/successor.h"

namespace anchor::raft {

std::optional<HelloRefusal> refuse_hello(const Raft& raft, ClusterId cluster_id,
                                         const ServerId& receiver, const ServerStart& start) {
  using Kind = HelloRefusal::Kind;
  const State& state = raft.state();
  const std::string& self = state.self.id.name();
  const std::string& sender = start.peer.id.name();
  if (is_successor(state.cluster_id, cluster_id)) {
    return HelloRefusal{
        Kind::kReplaced,
        "its cluster was restored or recovered from this server's cluster, and replaces it"};
  }
  if (receiver != state.self.id) {
    return HelloRefusal{Kind::kWrongReceiver, "this is " + self + ", not " + receiver.name()};
  }
  if (cluster_id != state.cluster_id) {
    return HelloRefusal{Kind::kOtherCluster, self + " belongs to another cluster"};
  }
  if (removed_at(raft, start.peer)) {
    return HelloRefusal{Kind::kRemoved, sender + " was removed from the cluster"};
  }
  const Member* known = raft.configuration().find(start.peer.id);
  if (known != nullptr && start.peer.incarnation < known->incarnation) {
    return HelloRefusal{Kind::kRejoined,
                        sender + " has since joined the cluster again, as a new member"};
  }
  std::optional<StartRefusal> refusal = raft.refuses(start);
  if (!refusal) return std::nullopt;
  const bool is_outdated = refusal->kind == StartRefusal::Kind::kOutdated;
  return HelloRefusal{is_outdated ? Kind::kOutdated : Kind::kDuplicate, std::move(refusal->reason)};
}

std::optional<Index> removed_at(const Raft& raft, const Peer& peer) {
  const auto leader = raft.leader();
  if (leader && leader->peer == peer) return std::nullopt;
  return raft.state().removal_index(peer);
}

}  // namespace anchor::raft
