#pragma once

#include <capnp/rpc-twoparty.h>
#include <capnp/rpc.h>
#include <kj/async.h>

#include <cstddef>

#include "io/peer/kj_stream.h"

namespace anchor::io {

// KJ's interfaces have no virtual destructor: kj::Own destroys them by their own type.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"

// Carries the messages of Cap'n Proto's RPC over a stream. The bytes are those of
// capnp::TwoPartyVatNetwork, which spends more time on its promises than a server does on a
// heartbeat. Here a message is sent without a promise, and one that has arrived is read without
// waiting.
class RpcNetwork final : public capnp::TwoPartyVatNetworkBase,
                         private capnp::TwoPartyVatNetworkBase::Connection,
                         private kj::Disposer {
 public:
  using Connection = capnp::TwoPartyVatNetworkBase::Connection;

  // `stream` must outlive this object, and this object its RpcSystem. `limits` apply to the
  // messages of both directions.
  RpcNetwork(KjStream& stream, capnp::rpc::twoparty::Side side, capnp::ReaderOptions limits);

  // Returns a promise that is fulfilled when the RpcSystem has given the connection up.
  kj::Promise<void> when_disconnected() { return when_disconnected_.addBranch(); }

  kj::Maybe<kj::Own<Connection>> connect(capnp::rpc::twoparty::VatId::Reader vat) override;
  kj::Promise<kj::Own<Connection>> accept() override;

 private:
  class Incoming;
  class Outgoing;
  using Received = kj::Promise<kj::Maybe<kj::Own<capnp::IncomingRpcMessage>>>;

  capnp::rpc::twoparty::VatId::Reader getPeerVatId() override;
  kj::Own<capnp::OutgoingRpcMessage> newOutgoingMessage(unsigned first_segment_words) override;
  Received receiveIncomingMessage() override;
  kj::Promise<void> shutdown() override;
  // Called when the RpcSystem drops a result of lend().
  void disposeImpl(void* connection) const override;

  kj::Own<Connection> lend();
  Received complete(kj::Own<Incoming> message);

  KjStream& stream_;
  const capnp::rpc::twoparty::Side side_;
  const capnp::ReaderOptions limits_;
  capnp::MallocMessageBuilder peer_vat_{4};
  bool accepted_ = false;
  mutable std::size_t lent_count_ = 0;
  mutable kj::Own<kj::PromiseFulfiller<void>> disconnected_;
  kj::ForkedPromise<void> when_disconnected_ = nullptr;
};

#pragma GCC diagnostic pop

}  // namespace anchor::io
