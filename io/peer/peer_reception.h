#pragma once

#include <capnp/rpc.h>
#include <kj/async.h>
#include <kj/refcount.h>

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "io/peer/kj_stream.h"
#include "io/peer/peer_context.h"
#include "io/peer/rpc_network.h"
#include "proto/peer.capnp.h"

namespace anchor::io {

// An incoming connection. Nothing that arrives over it is trusted: it can use only a bounded amount
// of memory, must bring a handshake soon, and is cut off at the first error.
class PeerReception {
 public:
  // `context` must outlive this object.
  PeerReception(PeerContext& context, kj::Own<KjStream> stream, const TlsPolicy& tls);
  ~PeerReception() noexcept(false);
  PeerReception(const PeerReception&) = delete;
  PeerReception& operator=(const PeerReception&) = delete;

  // Returns a promise that is fulfilled when the connection has ended, for any reason. Call once.
  kj::Promise<void> until_ended();
  // Returns who the sender is; nullopt until its handshake was accepted.
  const std::optional<PeerHello>& sender() const { return sender_; }
  // Returns whether this is the sender's second connection, of which the handler is not told.
  bool for_heartbeats() const { return for_heartbeats_; }
  bool plain() const { return stream_->tls() == nullptr; }
  const Certificate* certificate() const { return stream_->certificate(); }
  // Ends the connection, and tells the handler why.
  void cut_off(const std::string& reason);
  // Ends the connection. Later input is ignored.
  void end();

  // Passes messages from the sender to the handler. Requires: the handshake is done.
  void take_in(capnp::List<capnp::Data>::Reader frames);
  // Returns whether bytes of a message, but not its end, have arrived since the last call.
  bool take_growth();
  // Sends a small message in the answer to a waiting call. Returns false if no call can take it.
  bool return_reply(const Bytes& frame);

 private:
  class Gate;
  class Peer;
  // Leads from RPC's capabilities to this object, which they may outlive by a few events.
  struct Owner : kj::Refcounted {
    PeerReception* reception = nullptr;
    PeerReception& get();
  };

  // Both return why the sender is refused; nullopt if it is accepted. welcome() then registers it.
  std::optional<PeerRefusal> welcome(const PeerHello& hello, const raft::ServerId& receiver);
  std::optional<PeerRefusal> objection(const PeerHello& hello, const raft::ServerId& receiver);
  std::optional<PeerRefusal> welcome_for_heartbeats(const PeerHello& hello);
  // These functions check what a server says about itself against its certificate and the cluster's
  // feature level. They return the reason for a refusal, and tell the handler; empty if it is
  // accepted.
  std::string check_claim(const raft::ServerId& id, const std::string& address,
                          std::uint64_t level);
  // Does the same, but takes the address as the server's own even if its certificate has no id.
  std::string check_address(const raft::ServerId& id, const std::string& address,
                            std::uint64_t level);
  // Reports the reason, and returns it.
  std::string refuse_claim(std::string reason);
  std::string check_founder(const Bytes& message);
  std::string check_joiner(const Bytes& message);
  // Cuts the connection off if no handshake comes in time.
  kj::Promise<void> await_handshake();
  // Ends the connection of a damaged member, which makes no handshake, when its questions stop.
  kj::Promise<void> await_question();
  // Ends the sender's other connections; with `only_for_heartbeats`, only that one.
  void end_other_connections(const raft::ServerId& sender, bool only_for_heartbeats);

  PeerContext& context_;
  kj::Own<KjStream> stream_;
  const std::string address_;
  kj::Own<Owner> owner_;
  RpcNetwork network_;
  capnp::RpcSystem<capnp::rpc::twoparty::VatId> system_;

  std::optional<PeerHello> sender_;
  bool for_heartbeats_ = false;
  // A request to join, or the question of a damaged member, waits for its answer.
  bool awaits_answer_ = false;
  // A damaged member has asked since await_question() last looked.
  bool was_asked_ = false;
  // What had arrived at the last take_growth(), and whether a message has ended since.
  std::uint64_t counted_bytes_ = 0;
  bool took_message_ = false;
  bool ended_ = false;
  kj::Own<kj::PromiseFulfiller<void>> end_;
  kj::Promise<void> when_ended_ = nullptr;
  // Calls that wait for replies, the oldest first, and the replies for the call that returns next.
  std::deque<kj::Own<kj::PromiseFulfiller<void>>> waiting_calls_;
  std::vector<Bytes> replies_;
};

}  // namespace anchor::io
