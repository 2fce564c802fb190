#include "sim/world/world_state.h"

namespace anchor::sim {
namespace {

std::int32_t draw_drift_ppm(const Background& background, Choices& choices, std::size_t node) {
  const auto most = static_cast<std::int32_t>(background.drift_ppm);
  if (background.drift_at_bound) return choices.below(2, Stream::kSetup, node) == 0 ? most : -most;
  const std::uint64_t drift = choices.below(2 * background.drift_ppm + 1, Stream::kSetup, node);
  return static_cast<std::int32_t>(drift) - most;
}

}  // namespace

WorldState::WorldState(const Setup& its_setup)
    : setup(its_setup),
      choices(setup.seed),
      copy(0, DriftingClock({}, 0)),
      network(setup.nodes + setup.spares, setup.background, choices, counts) {
  copy.is_copy = true;
  for (std::size_t number = 0; number < setup.nodes + setup.spares; ++number) {
    const Duration offset = choices.between(0s, kLatestClockStart, Stream::kSetup, number);
    const std::int32_t drift_ppm = draw_drift_ppm(setup.background, choices, number);
    nodes.emplace_back(number, DriftingClock(offset, drift_ppm));
  }
}

std::optional<std::size_t> WorldState::leader(Servers among) const {
  std::optional<std::size_t> found;
  for (const Node& node : nodes) {
    if (!among.has(node.number) || !node.leads()) continue;
    if (!found || node.replica->raft().term() > nodes[*found].replica->raft().term())
      found = node.number;
  }
  return found;
}

void WorldState::wake(Node& node, Instant at) {
  at = node.next_chance(at);
  if (node.wake && *node.wake <= at) return;
  node.wake = at;
  timeline.at(at, [this, &node, ordinal = ++node.wake_ordinal] {
    if (ordinal != node.wake_ordinal || !node.wake) return;
    node.wake.reset();
    if (node.up() && !node.paused) take_turn(node);
  });
}

void WorldState::wake_within_turn(Node& node) {
  constexpr Duration kTurnMost = 60us;
  wake(node, now() + choices.between(0us, kTurnMost, Stream::kTurn, node.number));
}

void WorldState::give(Node& node, Input input) {
  node.inputs.push_back(std::move(input));
  wake_within_turn(node);
}

void WorldState::undo_after(Lasting lasts, std::function<void()> undo) {
  if (!lasts) return;
  timeline.after(*lasts, [this, before = calms, undo = std::move(undo)] {
    if (calms == before) undo();
  });
}

}  // namespace anchor::sim
