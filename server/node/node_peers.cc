#include "server/node/node_peers.h"

#include <utility>

#include "core/raft/inspect/peer_checks.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

// Minimum time for which a removed member is still sent messages.
constexpr Duration kRemovedMemberGrace = 1s;

}  // namespace

NodePeers::NodePeers(const Replica& replica, io::PeerTransport& transport,
                     const std::string& advertise)
    : replica_(replica),
      transport_(transport),
      book_(kRemovedMemberGrace + 2 * raft().state().options.election_timeout) {
  raft::ServerStart start = raft().state().start;
  start.feature_level = kv::kFeatureLevel;
  transport_.join_cluster(raft().state().cluster_id, start, advertise);
  follow_configuration(boottime_now());
}

std::vector<raft::ServerId> NodePeers::insecure_members() const {
  std::vector<raft::ServerId> ids;
  for (const raft::Member& member : raft().configuration().members) {
    if (!transport_.requires_tls(member.peer())) ids.push_back(member.id);
  }
  return ids;
}

void NodePeers::follow_configuration(Instant now) {
  transport_.require_feature_level(replica_.feature_level());
  const bool changed = book_.follow(raft(), now);
  if (changed || followed_ != raft().log().configuration()) update_transport();
  // A removed member still gets answers for a while, from which it may learn of its removal. Then
  // its connections are closed. When it reconnects, the refusal says that it was removed.
  const raft::Index committed = raft().log().configuration_at(raft().commit_index()).index;
  auto known = raft().leader();
  if (!changed && committed == ended_up_to_ && known == ended_under_) return;
  ended_up_to_ = committed;
  ended_under_ = std::move(known);
  transport_.end_connections([this](const io::PeerHello& hello) {
    return raft::removed_at(raft(), hello.peer) && !book_.addresses().contains(hello.peer.id);
  });
}

void NodePeers::update_transport() {
  followed_ = raft().log().configuration();
  if (std::optional<io::PeerSchemes>& schemes = transport_.schemes(); schemes && followed_) {
    // A member keeps its scheme at another address, unless that is a second member's.
    for (const auto& [id, address] : book_.addresses()) {
      if (const raft::Member* member = followed_->find(id))
        schemes->record(address, member->urls.peer);
    }
    schemes->record(*followed_);
  }
  transport_.set_peers(book_.addresses());
}

void NodePeers::carry_out(Output& output) {
  for (const raft::Message& message : output.messages) send(message);
  if (output.messages_after_persist.empty()) return;
  const auto ready = deferred_.hold(std::move(output.messages_after_persist));
  for (const raft::Message& message : ready) send(message);
}

void NodePeers::durable(raft::WriteId id) {
  for (const raft::Message& message : deferred_.durable(id)) send(message);
}

void NodePeers::send(const raft::Message& message) {
  const std::string* said = transport_.address_said_by(message.to);
  if (book_.reach(raft(), message.to, said, raft().state().now)) update_transport();
  transport_.send(message);
}

std::vector<raft::ServerId> NodePeers::take_growing_messages(Instant now) {
  if (now < growth_due_) return {};
  growth_due_ = now + 1s;
  return transport_.take_growing_messages();
}

void NodePeers::found(const raft::ServerId& member, const std::string& address) {
  if (transport_.connected(member)) return;
  if (book_.found(raft(), member, address)) update_transport();
}

}  // namespace anchor::server
