#include "io/diagnosis/health/quorum_status.h"

#include <algorithm>
#include <bit>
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
    if (!node.answers() || node.status->no_leader.missing_votes.empty()) return false;
    const auto& missing = node.status->no_leader.missing_votes;
    return !std::ranges::contains(missing, voter.id);
  };
  const auto found = std::ranges::find_if(cluster.nodes(), gets_vote);
  return found == cluster.nodes().end() ? nullptr : &*found;
}

// Returns whether the node says that it cannot reach the other one. A node that has just started
// has not tried yet.
bool misses(const Node* node, std::string_view other) {
  constexpr std::uint64_t kStartMs = 3000;
  if (node == nullptr || !node->answers() || node->status->uptime_ms < kStartMs) return false;
  const Peer* const peer = node->status->peer(other);
  return peer != nullptr && !peer->reachable;
}

// A leader needs links to a majority, counting itself. Bit j of `links[i]` says that server i
// reaches server j. Returns the fewest failures after which no server has such links.
int fatal_failures(const std::vector<std::uint32_t>& links, int majority) {
  int fewest = static_cast<int>(links.size());
  for (std::uint32_t failed = 0; failed < 1U << links.size(); ++failed) {
    bool can_lead = false;
    for (std::size_t i = 0; i < links.size(); ++i)
      can_lead |= (failed >> i & 1) == 0 && std::popcount(links[i] & ~failed) >= majority;
    if (!can_lead) fewest = std::min(fewest, std::popcount(failed));
  }
  return fewest;
}

void count_cut_links(const Cluster& cluster, const std::vector<std::string>& up, Quorum& quorum) {
  constexpr std::size_t kMostVoters = 15;  // the search doubles with each one
  if (up.size() > kMostVoters) return;
  std::vector<std::uint32_t> links(up.size(), (1U << up.size()) - 1);
  for (std::size_t i = 0; i < up.size(); ++i) {
    for (std::size_t j = i + 1; j < up.size(); ++j) {
      if (!misses(cluster.node(up[i]), up[j]) || !misses(cluster.node(up[j]), up[i])) continue;
      quorum.cut_links.emplace_back(up[i], up[j]);
      links[i] &= ~(1U << j);
      links[j] &= ~(1U << i);
    }
  }
  if (quorum.cut_links.empty() || quorum.tolerates() <= 0) return;
  quorum.lost_to_cuts =
      quorum.tolerates() - std::max(0, fatal_failures(links, quorum.majority()) - 1);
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
  return members == nullptr && node.status && node.status->has_cluster() &&
         node.status->role != Role::kLearner;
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
    std::vector<std::string> up;
    for (const std::string& id : voters)
      (takes_part(cluster, id) ? up : quorum.missing).push_back(id);
    quorum.up = static_cast<int>(up.size());
    count_cut_links(cluster, up, quorum);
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
