#include "io/monitor/slowness.h"

#include <algorithm>
#include <optional>
#include <string>

#include "io/monitor/troubles.h"

namespace anchor::monitor {
namespace {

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
