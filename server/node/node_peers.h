#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/discovery/peer_book.h"
#include "core/replica/replica.h"
#include "io/peer/peer_transport.h"

namespace anchor::server {

// Sends a replica's messages, and keeps the transport connected to the servers that it needs.
class NodePeers {
 public:
  // Joins the transport to the replica's cluster. Both must outlive this object.
  NodePeers(const Replica& replica, io::PeerTransport& transport, const std::string& advertise);

  const io::PeerTransport& transport() const { return transport_; }
  // Returns the members whose peer ports are not known to refuse plain connections.
  std::vector<raft::ServerId> insecure_members() const;

  // Call after each step, before its messages are sent: they may be for a new member.
  void follow_configuration(Instant now);
  // Sends the output's messages, or holds them until their write is durable.
  void carry_out(Output& output);
  void durable(raft::WriteId id);
  void send(const raft::Message& message);

  // Returns the peers whose large messages are growing, at most once a second.
  std::vector<raft::ServerId> take_growing_messages(Instant now);
  // Records that `member` answers at this address, which no configuration lists.
  void found(const raft::ServerId& member, const std::string& address);
  // Records that the peer has said that this server was removed.
  void told_removed(const raft::ServerId& peer) { book_.told_removed(peer); }

 private:
  const raft::Raft& raft() const { return replica_.raft(); }
  // Gives the transport the book's addresses, and the schemes of the members' URLs.
  void update_transport();

  const Replica& replica_;
  io::PeerTransport& transport_;
  PeerBook book_;
  raft::SharedConfiguration followed_;  // by the transport
  DeferredMessages deferred_;
  Instant growth_due_{};
  // The committed configuration and the leader when connections of removed members were last ended.
  raft::Index ended_up_to_;
  std::optional<raft::KnownLeader> ended_under_;
};

}  // namespace anchor::server
