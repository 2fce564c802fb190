#include "server/record/node_figures.h"

#include <variant>

#include "server/node/node_delays.h"

namespace anchor::server {
namespace {

record::Link sampled_link(const Node& node, const raft::ServerId& peer, const NodeDelays& delays) {
  const NodeDelays::Link measured = delays.link(peer);
  record::Link link{.peer = peer.name(),
                    .slowest_round_trip_us = figure_us(measured.calls.slowest),
                    .oldest_pending_us = figure_us(measured.calls.oldest),
                    .disconnected = measured.disconnected};
  if (const auto* leading = std::get_if<raft::Leader>(&node.raft().role()))
    link.match_lag = node.raft().log().last().index - leading->followers.at(peer).match;
  const raft::WallClocks& clocks = node.raft().state().wall_clocks;
  const auto clock = clocks.of_others().find(peer);
  if (clocks.reading() && clock != clocks.of_others().end() && clock->second.counts_until) {
    link.clock_ahead_ms = (clock->second.offset - clocks.reading()->offset) / 1ms;
    link.clock_error_ms = figure_us(clock->second.error) / 1000 + 1;
  }
  return link;
}

record::BusiestClient busiest_client(const monitor::ClientLoads& loads) {
  double total = 0;
  for (const monitor::ClientLoad& load : loads) total += load.work;
  if (total < 1) return {};
  const monitor::ClientLoad& first = loads.front();
  return {.kind = first.kind,
          .name = first.name,
          .requests = static_cast<std::uint64_t>(first.requests),
          .work = static_cast<std::uint64_t>(first.work),
          .percent = static_cast<std::uint64_t>(first.work / total * 100)};
}

}  // namespace

void note_conditions(const Node& node, Instant now, record::Sample& sample) {
  const auto note = [&](record::Figure figure, bool holds) { sample[figure] |= holds ? 1U : 0U; };
  const auto trouble = node.requests().write_trouble().lasting(now);
  note("leads", node.raft().is_leader());
  note("leaderless", !node.raft().leader() && !node.removed());
  note("slow_disk", node.disk().slow(io::DiskWriter::Clock::now()));
  note("starved", node.raft().state().measurements.lag() >= raft::Measurements::kStarvedLag);
  note("short_of_disk", node.disk_room().short_of_disk);
  note("short_of_memory", node.memory().room() == MemoryRoom::kShort);
  note("overloaded", node.requests().is_overloaded(now) && trouble != WriteTrouble::kLogTooLong);
  note("over_quota", trouble == WriteTrouble::kOverQuota);
  note("saves_snapshot", node.snapshots().writing());
}

void add_node_figures(Node& node, Instant began, Instant now, record::Sample& sample) {
  const raft::State& state = node.raft().state();
  const NodeDelays delays(node, now - began);
  const NodeDelays::Delay syncs = delays.syncs();
  sample["slowest_sync_us"] = figure_us(syncs.slowest);
  sample["oldest_sync_us"] = figure_us(syncs.oldest);
  // A follower may learn of a commit only with the next heartbeat.
  if (sample["leads"] != 0) sample["slowest_commit_us"] = figure_us(delays.commits().slowest);
  sample["slowest_step_us"] = figure_us(node.meters().slowest_steps().since(began).took);
  sample["oldest_request_us"] = figure_us(node.requests().oldest_age(now));
  sample["election_timeout_ms"] = io::ceil_ms(state.options.election_timeout);
  const auto& reading = state.wall_clocks.reading();
  if (const auto own = state.wall_clocks.own(); own && reading && reading->agreed) {
    sample["clock_ahead_ms"] = figure_us(*own - reading->offset) / 1000;
    sample["clock_behind_ms"] = figure_us(reading->offset - *own) / 1000;
  }
  if (node.removed()) return;
  for (const raft::Member& member : node.raft().configuration().members) {
    if (member.id != state.self.id) sample.links.push_back(sampled_link(node, member.id, delays));
  }
  std::ranges::sort(sample.links, {}, &record::Link::peer);
  sample.busiest = busiest_client(node.requests().accounts().loads());
}

}  // namespace anchor::server
