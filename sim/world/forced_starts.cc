#include "sim/world/forced_starts.h"

#include <algorithm>
#include <utility>

#include "core/codec/standing_codec.h"
#include "core/raft/types/successor.h"
#include "sim/world/round_trip_check.h"

namespace anchor::sim {

std::optional<Standing> standing_of(const Node& node) {
  if (node.successor && !node.disk) return MemberStanding{*node.successor};
  if (node.forcing) return OtherStanding::kForcing;
  if (node.repair) return OtherStanding::kDamaged;
  if (!node.up() || node.paused) return std::nullopt;
  const raft::Raft& raft = node.replica->raft();
  const auto leader = raft.leader();
  return MemberStanding{kClusterId, raft.configuration(),
                        leader ? std::optional(leader->peer.id) : std::nullopt};
}

void ForcedStarts::begin(Node& node, storage::Salvaged data, const start::Options& options) {
  state_.note(node, "asks whether its cluster still works, for --force-new-cluster");
  const Instant patience_ends =
      node.clock.at(state_.now()) + 4 * state_.setup.raft.election_timeout;
  node.forcing = {start::ForcedStart(data, options, patience_ends), std::move(data)};
  state_.in_process(node, delay(node), [this, &node] { ask_all(node); });
}

Duration ForcedStarts::delay(const Node& node) {
  const Background& background = state_.setup.background;
  return state_.choices.between(background.delay_least, background.delay_most, Stream::kStarts,
                                node.number);
}

void ForcedStarts::ask_all(Node& node) {
  node.forcing->heard.clear();
  for (const std::string& address : node.forcing->decision.begin_round())
    state_.in_process(node, delay(node), [this, &node, address] { ask(node, address); });
  state_.in_process(node, state_.setup.background.delay_most + 1ms,
                    [this, &node] { end_round(node); });
}

void ForcedStarts::ask(Node& node, const std::string& address) {
  const auto asked = std::ranges::find(state_.nodes, address, &Node::address);
  if (asked == state_.nodes.end() || !state_.network.connected(node.number, asked->number)) return;
  const std::optional<Standing> standing = standing_of(*asked);
  if (!standing) return;
  // A successor has no valid list of members here.
  if (asked->disk) {
    check_round_trip(*standing, codec::decode_standing(codec::encode_standing(*standing)),
                     "a server's standing");
  }
  node.forcing->heard.emplace(address, *standing);
  const auto objection = node.forcing->decision.take(address, *standing);
  if (!objection) return;
  state_.count(FaultCounts::kForcesRefused);
  state_.note(node, "refuses to start: " + asked->id.name() + " " + *objection);
  node.end_forcing();
}

void ForcedStarts::end_round(Node& node) {
  if (!node.forcing->decision.may_act(node.clock.at(state_.now())))
    return state_.in_process(node, 250ms, [this, &node] { ask_all(node); });
  state_.count(FaultCounts::kClustersForced);
  state_.note(node, "becomes the only member of a new cluster");
  state_.tell(&Witness::forced, node);
  state_.tell(&Witness::wiping, node);
  node.end_forcing();
  node.disk.reset();
  node.successor = recovered_id(kClusterId, state_.choices.draw(Stream::kStarts, node.number));
  meetings_.begin(node);
}

}  // namespace anchor::sim
