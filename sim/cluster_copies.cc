#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/raft/peer_checks.h"
#include "sim/cluster.h"
#include "sim/violation.h"

// Processes that run with a copy of another process's disk, and how connections are accepted. The
// rest of Cluster is in cluster.cc.
namespace anchor::sim {

// Returns the process that a message reaches. A process with a copy gets what is sent to its
// address, unless the original process runs at the same address.
Cluster::Slot Cluster::route(const Node& sender, const raft::Peer& to) const {
  const auto original = std::ranges::find(nodes_, to.id, &Node::id);
  ANCHOR_ASSERT(original != nodes_.end());
  if (!copy_.up() || copy_.id != to.id) return original->number;
  const auto dialled = sender.peers.addresses().find(to.id);
  const bool to_original = original->up() && original->address == copy_.address;
  const bool to_copy =
      dialled != sender.peers.addresses().end() && dialled->second == copy_.address && !to_original;
  return to_copy ? nodes_.size() : original->number;
}

// Returns whether the node accepts the connection. A connection begins with a hello, which says
// from what state the sender started.
bool Cluster::welcomes(Node& node, const Arrival& arrival) {
  const raft::ServerStart& start = *arrival.sender;
  const raft::Raft& raft = node.replica->raft();
  const auto removed_at = raft::removed_at(raft, start.peer);
  const auto accepted = node.accepted.find(start.peer);
  if (accepted != node.accepted.end() && accepted->second == start.number) {
    // A removed member keeps its connection for as long as it still gets answers.
    if (!removed_at || node.peers.addresses().contains(start.peer.id)) return true;
    node.accepted.erase(accepted);
    node.said.erase(start.peer);
    give(node, PeerDisconnected{start});
  }
  const auto refusal = raft::refuse_hello(raft, kClusterId, node.id, start);
  if (!refusal) {
    node.accepted[start.peer] = start.number;
    give(node, PeerConnected{start});
    return true;
  }
  Node& sender = at(arrival.from);
  const bool runs = sender.up() && *sender.start == start;
  if (runs && removed_at && network_.connected(node.number, sender.number)) {
    sender.peers.told_removed(node.id);
    give(sender, PeerMessage{{.from = node.start->peer,
                              .from_boot = node.start->boot,
                              .to = start.peer,
                              .term = {},
                              .body = raft::NotMember{*removed_at}}});
  }
  if (!runs || refusal->kind != raft::HelloRefusal::Kind::kOutdated) return false;
  // A copy may refuse the other members too, which has no effect on them.
  if (!is_copy(sender)) {
    check(is_copy(node), "refuses-no-newest-directory", node.id.name() + ": " + refusal->reason);
    return false;
  }
  trace(sender, "(a copy) is refused: " + refusal->reason);
  end_copy();
  return false;
}

void Cluster::connect_to(std::size_t number) {
  for (const Node& other : nodes_) {
    if (other.number == number || !other.up() || other.paused) continue;
    if (!network_.connected(other.number, number)) continue;
    welcomes(nodes_[number], Arrival{other.number, number, other.start, {}});
  }
}

void Cluster::copy_disk(std::size_t number) {
  const Node& node = nodes_[number];
  if (!node.disk || copy_.up()) return;
  copied_disk_.emplace(node.disk->durable_copy());
}

// This check does not use the code under test, which has to detect outdated copies.
bool Cluster::copy_known_outdated() const {
  if (!copied_disk_ || copy_.up()) return false;
  const DiskImage& copy = copied_disk_->image();
  const auto came_further = [&](const raft::MemberRecord& record) {
    return record.peer == copy.stable.self &&
           ((record.boot > copy.stable.boot && record.start_number != 0) ||
            record.term > copy.stable.hard_state.term || record.index > copy.last());
  };
  return std::ranges::all_of(nodes_, [&](const Node& node) {
    if (!node.disk || node.id == copy.stable.self.id) return true;
    return std::ranges::any_of(node.disk->image().member_records, came_further);
  });
}

std::size_t Cluster::copied_node() const {
  ANCHOR_ASSERT(copied_disk_);
  return std::ranges::find(nodes_, copied_disk_->image().stable.self.id, &Node::id)->number;
}

bool Cluster::all_follow_leader() const {
  const auto leads = leader();
  if (!leads) return false;
  return std::ranges::all_of(nodes_, [&](const Node& node) {
    if (!node.up()) return !node.disk;
    const auto known = node.replica->raft().leader();
    return known && known->peer.id == nodes_[*leads].id;
  });
}

void Cluster::start_copy(bool elsewhere) {
  const Node& original = nodes_[copied_node()];
  ANCHOR_ASSERT(!copy_.up());
  copy_.id = original.id;
  copy_.number = original.number;
  copy_.clock = original.clock;
  copy_.address =
      elsewhere ? original.id.name() + ":" + std::to_string(++last_port_) : original.address;
  copy_.disk.emplace(*std::move(copied_disk_));
  copied_disk_.reset();
  trace(copy_, "(a copy) starts");
  start(copy_);
}

void Cluster::end_copy() {
  stop(copy_);
  copy_.disk.reset();
  copy_.start.reset();
}

}  // namespace anchor::sim
