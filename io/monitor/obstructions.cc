#include "io/monitor/obstructions.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "io/monitor/quorum_status.h"
#include "io/monitor/troubles.h"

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

}  // namespace anchor::monitor
