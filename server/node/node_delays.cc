#include "server/node/node_delays.h"

#include <vector>

#include "server/process/system.h"

namespace anchor::server {

NodeDelays::NodeDelays(const Node& node, Duration period)
    : node_(node), period_(period), now_(boottime_now()), steady_now_(io::steady_instant()) {}

NodeDelays::Delay NodeDelays::delay_of(const io::RecentPeaks& peaks,
                                       std::optional<Instant> pending_since, Instant now) const {
  const Standstills& standstills = node_.standstills();
  const io::RecentPeaks::Peak peak = peaks.since(now - period_);
  const Instant ended = now_ - (now - peak.ended);
  return {standstills.running(ended - peak.took, ended),
          standstills.running(now_ - (now - pending_since.value_or(now)), now_)};
}

NodeDelays::Delay NodeDelays::syncs() const {
  const auto since = node_.disk().oldest_pending_since();
  return delay_of(node_.disk().slowest_commits(), since ? io::steady_instant(*since) : steady_now_,
                  steady_now_);
}

NodeDelays::Delay NodeDelays::commits() const {
  const CommitTimes& times = node_.meters().commit_times();
  return delay_of(times.slowest(), times.pending_since(), now_);
}

NodeDelays::Link NodeDelays::link(const raft::ServerId& peer) const {
  const io::PeerTransport& transport = node_.peers().transport();
  const auto found = transport.traffic().find(peer);
  if (found == transport.traffic().end()) return {};
  const io::PeerTraffic& traffic = found->second;
  return {delay_of(traffic.round_trips, transport.unanswered_since(peer), steady_now_),
          !transport.connected(peer) || traffic.lost_at >= steady_now_ - period_};
}

Duration NodeDelays::round_trip_to(const raft::ServerId& member) const {
  if (member == node_.raft().state().self.id) return {};
  const Link found = link(member);
  return found.disconnected ? period_ : found.calls.worst();
}

Duration NodeDelays::round_trip_to_quorum() const {
  std::vector<Duration> all;
  for (const raft::ServerId& voter : node_.raft().configuration().voters)
    all.push_back(round_trip_to(voter));
  std::ranges::sort(all);
  return all.empty() ? period_ : all[all.size() / 2];
}

CallCosts::Waits NodeDelays::waits_of(const CallCosts::Cost& cost) const {
  const Instant arrived = now_ - period_;
  const Duration waited = std::min(cost.in_cluster, node_.standstills().running(arrived, now_));
  const auto leader = node_.raft().leader();
  if (!leader || waited == Duration()) return {.network = waited};
  const Duration election = std::max(node_.leader_changes().last().time - arrived, Duration());
  const Duration quorum = round_trip_to_quorum();
  const Duration network = std::min(waited, election + round_trip_to(leader->peer.id) + quorum);
  // Peers answer calls without their disks. So a commit that takes longer than a round trip shows
  // the disks of a quorum, even to a follower whose own is fast.
  const Duration disk =
      std::max(syncs().worst(), cost.writes ? commits().worst() - quorum : Duration());
  return {.disk = std::min(disk, waited - network), .network = network};
}

}  // namespace anchor::server
