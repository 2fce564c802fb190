#pragma once

#include <capnp/rpc.h>

#include "core/raft/upkeep/member_records.h"
#include "io/peer/kj_stream.h"
#include "io/peer/peer_context.h"
#include "io/peer/rpc_network.h"
#include "proto/peer.capnp.h"

namespace anchor::io {

// Maximum bytes that may arrive before the handshake is done: enough for the handshake and for the
// bootstrap protocol.
inline constexpr std::size_t kBytesBeforeHandshake = 64 << 10;

// Returns the limits of an RPC message, in both directions.
capnp::ReaderOptions rpc_limits(const PeerTransportOptions& options);

// Requires: the list has room for all frames, and large ones live until the message is sent.
void write_frames(capnp::List<capnp::Data>::Builder list, const std::vector<Bytes>& frames);
// Returns the size of a call or an answer with these frames, for its first segment.
capnp::MessageSize size_with(const std::vector<Bytes>& frames);

void write_hello(const PeerMembership& membership, proto::Hello::Builder hello);
PeerHello read_hello(proto::Hello::Reader hello);

proto::StartRefusal as_proto(raft::StartRefusal::Kind kind);
// Returns nullopt for `none` and for kinds that this version does not know.
std::optional<raft::StartRefusal::Kind> read_start_refusal(proto::StartRefusal refusal);

// Describes why an attempt to connect to `address` has failed, and says if DNS has failed too.
std::string describe(const kj::Exception& exception, const PeerContext& context,
                     const std::string& address);

// Connects to the peer port at `address`, with TLS if the peer's URL says so; without schemes, if
// this server has it. There is no time limit. `tls_answered` is called when a server proves to be
// there on a connection that uses or needs TLS, whether or not the handshake then succeeds.
kj::Promise<kj::Own<KjStream>> dial_peer(PeerContext& context, const std::string& address,
                                         const std::function<void()>& tls_answered = {});

// Returns whether the other side has a certificate without a server's id.
bool names_no_server(const KjStream& stream);

// Returns why the certificate of the other side does not belong to the server with this id and
// address. Returns an empty text if it does, or if the connection is unverified. An empty address
// is not checked. If names_no_server(), the id is not checked, so the address must be a recorded
// one.
std::string certificate_mismatch(const KjStream& stream, const raft::ServerId& id,
                                 const std::string& address);

// Returns the recorded address of this server that the certificate covers, or else any of them;
// nullopt if none is recorded.
std::optional<std::string> recorded_address(const PeerContext& context, const KjStream& stream,
                                            const raft::ServerId& id);

// Returns why a server that knows only this feature level is refused; empty if it is not.
std::string level_mismatch(const PeerContext& context, const raft::ServerId& id,
                           std::uint64_t level);

// An outgoing connection, and the gate at its other end.
class GateConnection : public kj::Refcounted {
 public:
  GateConnection(kj::Own<KjStream> stream, const PeerTransportOptions& options);
  ~GateConnection() noexcept(false) override;

  proto::Gate::Client gate();
  const KjStream& stream() const { return *stream_; }
  // Call when the handshake is done.
  void handshake_done();
  // Call before a call without a handshake whose answer may exceed kBytesBeforeHandshake.
  void expect_large_answer() { stream_->lift_input_limit(); }
  kj::Promise<void> when_disconnected() { return network_.when_disconnected(); }

 private:
  kj::Own<KjStream> stream_;
  RpcNetwork network_;
  capnp::RpcSystem<capnp::rpc::twoparty::VatId> system_;
};

// Returns why nothing is dialled while PeerContext::is_shut.
kj::Exception shut_port_failure();

}  // namespace anchor::io
