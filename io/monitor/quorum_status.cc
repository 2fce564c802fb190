#include "io/monitor/quorum_status.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace anchor::monitor {
namespace {

// Returns the time since the leader last heard the server or, if it never did, since the server
// became a member.
std::optional<std::uint64_t> silence_ms(const Cluster& cluster, std::string_view id) {
  const Node* const leader = cluster.leader();
  const Peer* const peer = leader == nullptr ? nullptr : leader->status->peer(id);
  return peer == nullptr ? std::nullopt : peer->last_contact_ms;
}

// Returns the sets of voters that need a majority: one, or two in a joint configuration.
std::vector<std::pair<std::string_view, std::vector<std::string>>> voter_sets(
    const Cluster& cluster) {
  const Members* const members = cluster.members();
  if (members != nullptr && !members->new_voters.empty()) {
    return {{"old ", members->old_voters}, {"new ", members->new_voters}};
  }
  std::vector<std::string> voters;
  for (const Node& node : cluster.nodes()) {
    if (votes(cluster, node)) voters.push_back(node.id);
  }
  // The verdict must not depend on which node was asked first.
  std::ranges::sort(voters);
  return {{"", std::move(voters)}};
}

// Returns a server without a leader that gets this voter's vote; null if none is known.
const Node* vote_taker(const Cluster& cluster, const Node& voter) {
  const Members* const members = cluster.members();
  // In a joint configuration, a server reports only the missing votes of the set without a
  // majority.
  if (!votes(cluster, voter) || (members != nullptr && !members->new_voters.empty())) {
    return nullptr;
  }
  const auto gets_vote = [&](const Node& node) {
    if (!node.answers() || node.status->missing_votes.empty()) return false;
    const auto& missing = node.status->missing_votes;
    return std::ranges::find(missing, voter.id) == missing.end();
  };
  const auto found = std::ranges::find_if(cluster.nodes(), gets_vote);
  return found == cluster.nodes().end() ? nullptr : &*found;
}

}  // namespace

const Node* heard_by(const Cluster& cluster, const Node& node) {
  const bool long_ago = !node.answered || !node.failed || *node.failed - *node.answered > 3s;
  if (node.problem.empty() || node.foreign || !long_ago) return nullptr;
  const Node* const leader = cluster.leader();
  if (leader == nullptr) return vote_taker(cluster, node);
  const Peer* const peer = leader->status->peer(node.id);
  const bool hears =
      peer != nullptr && peer->connected && peer->last_contact_ms.value_or(kSilentMs) < kSilentMs;
  return hears ? leader : nullptr;
}

bool votes(const Cluster& cluster, const Node& node) {
  const Members* const members = cluster.members();
  const Member* const member = members == nullptr ? nullptr : members->member(node.id);
  if (member != nullptr) return !member->learner;
  return members == nullptr && node.status && node.status->has_cluster &&
         node.status->role != "Learner";
}

bool takes_part(const Cluster& cluster, std::string_view id) {
  const Node* const leader = cluster.leader();
  if (leader != nullptr && leader->id == id) return true;
  const Node* const node = cluster.node(id);
  if (node == nullptr || node->is_empty()) return false;
  if (!node->answers()) return heard_by(cluster, *node) != nullptr;
  return silence_ms(cluster, id).value_or(0) < kSilentMs;
}

std::vector<Quorum> quorums_of(const Cluster& cluster) {
  std::vector<Quorum> quorums;
  for (const auto& [set, voters] : voter_sets(cluster)) {
    Quorum& quorum = quorums.emplace_back(static_cast<int>(voters.size()), 0, set);
    for (const std::string& id : voters) {
      if (takes_part(cluster, id)) {
        ++quorum.up;
      } else {
        quorum.missing.push_back(id);
      }
    }
  }
  std::ranges::stable_sort(quorums, {}, &Quorum::tolerates);
  return quorums;
}

Quorum quorum_of(const Cluster& cluster) {
  return quorums_of(cluster).front();
}

std::string share_up(const Quorum& quorum) {
  return std::to_string(quorum.up) + " of " + std::to_string(quorum.voters) + " " +
         std::string(quorum.set) + (quorum.voters == 1 ? "voter" : "voters") +
         (quorum.up == 1 ? " answers" : " answer");
}

std::string consequence(const Quorum& quorum) {
  const int left = quorum.tolerates();
  if (left < 0) {
    return share_up(quorum) + ", writes need " + std::to_string(quorum.majority());
  }
  if (left == 0) return "one more failure stops writes";
  return left == 1 ? "one more failure is tolerated"
                   : std::to_string(left) + " more failures are tolerated";
}

}  // namespace anchor::monitor
