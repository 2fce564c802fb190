#include "io/diagnosis/health/slowness.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/diagnosis/health/quorum_status.h"
#include "io/diagnosis/health/troubles.h"

namespace anchor::monitor {
namespace {

// A write on a slow disk may take seconds. It is a stall from this time on, or as soon as the
// leader misses the server's answers.
constexpr std::uint64_t kStalledMs = 5000;

bool has_stalled_disk(const Cluster& cluster, const Node& node) {
  if (!node.answers() || node.status->disk_stall_ms == 0) return false;
  return node.status->disk_stall_ms >= kStalledMs || !takes_part(cluster, node.id);
}

// By server: the other ends of its blocked paths. Either end may be the only one that has told.
using Blocked = std::map<std::string, std::set<std::string>>;

Blocked blocked_paths(const Cluster& cluster) {
  Blocked blocked;
  for (const Node& node : cluster.nodes()) {
    if (!node.answers()) continue;
    for (const Peer& peer : node.status->peers) {
      if (!peer.blocked) continue;
      blocked[node.id].insert(peer.id);
      blocked[peer.id].insert(node.id);
    }
  }
  return blocked;
}

// Names the server with the most blocked paths first, since the fault is probably there.
void add_paths(Blocked blocked, std::vector<Finding>& findings) {
  const auto count = [](const auto& each) { return each.second.size(); };
  while (!blocked.empty()) {
    const auto worst = blocked.extract(std::ranges::max_element(blocked, {}, count));
    const std::string& id = worst.key();
    if (worst.mapped().empty()) return;
    const Names others(worst.mapped().begin(), worst.mapped().end());
    findings.push_back(
        {Tone::kBad,
         "the network drops large packets between " + id + " and " +
             (others.size() == 1 ? others.front() : "each of " + listed(others)),
         "check the MTU on that path, including tunnels, and let ICMP through its firewalls"});
    for (auto& [other, ends] : blocked) ends.erase(id);
  }
}

bool is_starved(const Node* node) {
  return node != nullptr && node->answers() && node->status->timing &&
         node->status->timing->starved;
}

// Distance is no fault. The round trip to or from a starved process says nothing about the link.
std::optional<Finding> slow_link_finding(const Cluster& cluster) {
  const Node* const leader = cluster.leader();
  if (leader == nullptr || !leader->status->timing || is_starved(leader)) return std::nullopt;
  const Timing& timing = *leader->status->timing;
  std::string links;
  for (const Peer& peer : leader->status->peers) {
    const std::uint64_t round_trip_us = peer.round_trip_us.value_or(0);
    if (!is_long_round_trip(round_trip_us, timing.configured_timeout_ms) || !peer.reachable)
      continue;
    if (is_starved(cluster.node(peer.id))) continue;
    links += (links.empty() ? "" : ", ") + latency(round_trip_us) + " to " + peer.id;
  }
  if (links.empty()) return std::nullopt;
  return Finding{Tone::kAccent,
                 "the links from " + leader->id + " are long or busy: a round trip takes " + links};
}

std::optional<Finding> elections_finding(const Cluster& cluster) {
  constexpr std::uint64_t kMany = 5;
  std::uint64_t most = 0;
  for (const Node& node : cluster.nodes()) {
    if (node.answers() && node.status->timing)
      most = std::max(most, node.status->timing->recent_elections);
  }
  if (most < kMany) return std::nullopt;
  return Finding{Tone::kWarning,
                 "there were " + std::to_string(most) + " elections in the last " +
                     std::to_string(kRecentElections / std::chrono::minutes(1)) + " minutes",
                 "'anchorctl events' shows why each leader was lost"};
}

}  // namespace

std::vector<Finding> obstruction_findings(const Cluster& cluster) {
  Names stalled;
  for (const Node& node : cluster.nodes()) {
    if (has_stalled_disk(cluster, node)) stalled.push_back(node.id);
  }
  std::ranges::sort(stalled);
  std::vector<Finding> findings;
  if (!stalled.empty()) {
    const bool one = stalled.size() == 1;
    findings.push_back({Tone::kBad,
                        (one ? "the disk of " : "the disks of ") + listed(stalled) +
                            (one ? " has stalled" : " have stalled"),
                        "check the storage there, and the kernel's log; a server goes on by "
                        "itself when its disk answers"});
  }
  add_paths(blocked_paths(cluster), findings);
  return findings;
}

bool is_obstructed(const Cluster& cluster, const Node& node) {
  return has_stalled_disk(cluster, node) || blocked_paths(cluster).contains(node.id);
}

std::vector<Finding> slowness_findings(const Cluster& cluster) {
  std::vector<Finding> findings;
  for (const Node& node : cluster.nodes()) {
    if (!is_starved(&node)) continue;
    findings.push_back({Tone::kWarning,
                        starved_text({node.id}, Tense::kPresent) + ": its timers are " +
                            latency(node.status->timing->loop_lag_us) + " late",
                        "raise its CPU limit, or find what else uses that machine"});
  }
  std::ranges::sort(findings, {}, &Finding::text);
  for (const auto& finding : {slow_link_finding(cluster), elections_finding(cluster)}) {
    if (finding) findings.push_back(*finding);
  }
  return findings;
}

}  // namespace anchor::monitor
