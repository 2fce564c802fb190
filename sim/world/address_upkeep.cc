#include "sim/world/address_upkeep.h"

namespace anchor::sim {

void AddressUpkeep::tend(Node& node) {
  state_.in_process(node, state_.choices.between(100ms, 500ms, Stream::kTurn, node.number),
                    [this, &node] {
                      if (!node.paused) {
                        look_for_members(node);
                        register_address(node);
                      }
                      tend(node);
                    });
}

bool AddressUpkeep::answers(const Node& asked, const Node& asker) const {
  return asked.up() && !asked.paused && state_.network.connected(asker.number, asked.number);
}

// Asks all nodes, since their addresses are in the node's options: an operator knows them.
void AddressUpkeep::look_for_members(Node& node) {
  if (!node.search->step(state_.now(), node.replica->raft().leader().has_value())) return;
  for (const Node& other : state_.nodes) {
    if (!answers(other, node)) continue;
    const FoundingReply reply = answer_as_member(
        kClusterId, other.id, other.replica->raft().configuration(), node.search->question());
    const auto found = node.search->replied(other.address, reply);
    if (found) node.peers.found(node.replica->raft(), found->first, found->second);
  }
}

// Asks one member after another to store this node's address, until the cluster knows it.
void AddressUpkeep::register_address(Node& node) {
  const raft::State& own = node.replica->raft().state();
  if (own.removed || own.registered_at(node.address, http_address_of(node.id))) return;
  Node& asked = state_.nodes[state_.choices.below(state_.nodes.size(), Stream::kTurn, node.number)];
  if (!answers(asked, node)) return;
  const raft::MoveServer move{.member = own.self,
                              .address = node.address,
                              .http_address = http_address_of(node.id),
                              .start_number = own.start.number};
  desk_.submit(asked, {.body = raft::AdminRequest(move), .caller = Caller::server()});
}

}  // namespace anchor::sim
