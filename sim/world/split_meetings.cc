#include "sim/world/split_meetings.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "sim/world/forced_starts.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

constexpr Duration kMeetingTick = 250ms;
// How long a member may serve while it can reach the successor: a round of questions, and a margin.
constexpr Duration kLongestSplit = 2 * SplitWatch::kInterval;

bool lists(const raft::SharedConfiguration& members, const std::string& address) {
  return members && std::ranges::count(members->members, address, &raft::Member::address) > 0;
}

}  // namespace

void SplitMeetings::begin(Node& successor) {
  const Duration lasts = state_.choices.between(1s, 8s, Stream::kStarts, successor.number);
  for (Node& node : state_.nodes) node.meets_since.erase(successor.number);
  tick(successor, *successor.successor, state_.now() + lasts);
}

void SplitMeetings::tick(Node& successor, raft::ClusterId id, Instant ends) {
  state_.timeline.after(kMeetingTick, [this, &successor, id, ends] {
    if (successor.successor != id) return;
    state_.timeline.count_event();
    if (successor.disk || state_.now() >= ends) {
      state_.note(successor, "no longer runs the new cluster");
      successor.successor.reset();
      return undo();
    }
    for (Node& node : state_.nodes) {
      check_yields(node, successor);
      if (node.up() && !node.paused && !node.replica->raft().state().removed) ask(node);
    }
    tick(successor, id, ends);
  });
}

const Node* SplitMeetings::reached_at(const Node& node, const std::string& address) const {
  const auto other = std::ranges::find(state_.nodes, address, &Node::address);
  const bool answers =
      other != state_.nodes.end() && state_.network.connected(node.number, other->number);
  return answers ? &*other : nullptr;
}

bool SplitMeetings::can_know(const Node& node, const Node& successor) const {
  const raft::Raft& raft = node.replica->raft();
  return !raft.state().removed && reached_at(node, successor.address) == &successor &&
         lists(raft.log().configuration(), successor.address) &&
         lists(raft.log().configuration_at(raft.commit_index()).configuration, successor.address);
}

void SplitMeetings::check_yields(Node& node, const Node& successor) {
  if (!node.up() || node.paused || !can_know(node, successor)) {
    node.meets_since.erase(successor.number);
    return;
  }
  const Instant since = node.meets_since.try_emplace(successor.number, state_.now()).first->second;
  check(state_.now() - since <= kLongestSplit || !node.replica->raft().leader(),
        "old-cluster-yields",
        node.id.name() + " goes on serving beside the new cluster of " + successor.id.name());
}

void SplitMeetings::ask(Node& node) {
  const SplitWatch::Own own = SplitWatch::own_of(node.replica->raft(), node.address, true, true);
  const auto is_connected = [&](const raft::ServerId& id) {
    const auto other = std::ranges::find(state_.nodes, id, &Node::id);
    return other != state_.nodes.end() && other->up() &&
           state_.network.connected(node.number, other->number);
  };
  for (const std::string& address : node.split.take_questions(own, state_.now(), is_connected)) {
    const Node* asked = reached_at(node, address);
    const SplitWatch::Finding finding =
        node.split.replied(own, address, asked != nullptr ? standing_of(*asked) : std::nullopt);
    const bool yields = std::holds_alternative<SplitWatch::Yield>(finding);
    const bool is_successor = asked != nullptr && asked->successor && !asked->disk;
    check(yields || !is_successor || !can_know(node, *asked), "old-cluster-yields",
          [&] { return node.id.name() + " ignores the new cluster at " + address; });
    if (!yields) continue;
    state_.note(node, "yields to the new cluster at " + address);
    node.has_yielded = true;
    stop_(node);
    // A supervisor starts the process again.
    return state_.start(node);
  }
}

void SplitMeetings::undo() {
  for (Node& node : state_.nodes) {
    if (std::exchange(node.has_yielded, false)) state_.start(node);
  }
}

}  // namespace anchor::sim
