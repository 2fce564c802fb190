#include <string>
#include <utility>

#include "sim/cluster.h"

// How nodes that have moved are found again, as in the server's shell. The rest of Cluster is in
// cluster.cc.
namespace anchor::sim {

void Cluster::move(std::size_t number) {
  Node& node = nodes_[number];
  if (!node.up() || node.paused) return;
  stop(node);
  node.address = node.id.name() + ":" + std::to_string(++last_port_);
  trace(node, "moves to " + node.address);
  start(node);
}

// Looks for members and registers the address from time to time, as long as the process runs.
void Cluster::tend(Node& node) {
  const Duration pause = choices_.between(100ms, 500ms, Stream::kTurn, node.number);
  after(pause, [this, &node, process_number = node.process_number] {
    if (node.process_number != process_number || !node.up()) return;
    if (!node.paused) {
      look_for_members(node);
      register_address(node);
    }
    tend(node);
  });
}

// Asks all nodes, since their addresses are in the node's options: an operator knows them.
void Cluster::look_for_members(Node& node) {
  if (!node.search->step(now_, node.replica->raft().leader().has_value())) return;
  for (const Node& other : nodes_) {
    if (!other.up() || other.paused || !network_.connected(node.number, other.number)) continue;
    const FoundingReply reply = answer_as_member(
        kClusterId, other.id, other.replica->raft().configuration(), node.search->question());
    const auto found = node.search->replied(other.address, reply);
    if (found) node.peers.found(node.replica->raft(), found->first, found->second);
  }
}

// Asks one member after another to store this node's address, until the cluster knows it.
void Cluster::register_address(Node& node) {
  const raft::State& state = node.replica->raft().state();
  if (state.removed || state.registered_at(node.address, http_address_of(node.id))) return;
  const auto asked = static_cast<std::size_t>(choices_.below(size(), Stream::kTurn, node.number));
  const Node& member = nodes_[asked];
  if (!member.up() || member.paused || !network_.connected(node.number, asked)) return;
  administer(asked,
             raft::MoveServer{.member = state.self,
                              .address = node.address,
                              .http_address = http_address_of(node.id),
                              .start_number = state.start.number},
             [](const Outcome*) {});
}

}  // namespace anchor::sim
