#include "io/peer/rpc_network.h"

#include <capnp/serialize.h>
#include <endian.h>
#include <kj/debug.h>
#include <kj/io.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <utility>

namespace anchor::io {
namespace {

using capnp::rpc::twoparty::Side;

// A message up to this size needs no allocation besides its object. Most are smaller.
constexpr std::size_t kInlineWords = 96;
// The limit of the library's own readers.
constexpr std::uint32_t kMostSegments = 512;

// Lets the library write a message to the stream.
class StreamWriter final : public kj::OutputStream {
 public:
  explicit StreamWriter(KjStream& stream) : stream_(stream) {}

  void write(const void* buffer, std::size_t size) override {
    const kj::ArrayPtr<const kj::byte> piece(static_cast<const kj::byte*>(buffer), size);
    stream_.write({&piece, 1});
  }
  void write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) override {
    stream_.write(pieces);
  }

 private:
  KjStream& stream_;
};

}  // namespace

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"

// A message while it arrives, and afterwards.
class RpcNetwork::Incoming final : public capnp::IncomingRpcMessage {
 public:
  explicit Incoming(const capnp::ReaderOptions& limits) : limits_(limits) {}

  // Returns where the next bytes belong; an empty span if the message is whole. Throws if the bytes
  // so far cannot begin a message within the limits.
  std::span<char> missing() {
    if (filled_bytes_ == words_.asBytes().size()) make_room();
    return std::span(words_.asChars().begin(), words_.asChars().size()).subspan(filled_bytes_);
  }
  void filled(std::size_t bytes) { filled_bytes_ += bytes; }
  bool has_begun() const { return filled_bytes_ > 0; }

  capnp::AnyPointer::Reader getBody() override {
    if (!reader_) reader_.emplace(words_, limits_);
    return reader_->getRoot<capnp::AnyPointer>();
  }
  std::size_t sizeInWords() override { return words_.size(); }

 private:
  // The table of segments comes first, so the expected size grows until that is complete.
  void make_room() {
    std::uint32_t further_segments = 0;
    std::memcpy(&further_segments, words_.asBytes().begin(), sizeof(further_segments));
    KJ_REQUIRE(le32toh(further_segments) < kMostSegments, "a message has too many segments");
    const std::size_t expected = capnp::expectedSizeInWordsFromPrefix(words_);
    KJ_REQUIRE(expected <= limits_.traversalLimitInWords, "a message is too large");
    if (expected <= words_.size()) return;
    if (expected <= kInlineWords) {
      words_ = {inline_.data(), expected};
      return;
    }
    auto larger = kj::heapArray<capnp::word>(expected);
    std::ranges::copy(words_.asBytes(), larger.asBytes().begin());
    allocated_ = kj::mv(larger);
    words_ = allocated_;
  }

  const capnp::ReaderOptions limits_;
  std::array<capnp::word, kInlineWords> inline_;
  kj::Array<capnp::word> allocated_;
  kj::ArrayPtr<capnp::word> words_{inline_.data(), 1};
  std::size_t filled_bytes_ = 0;
  std::optional<capnp::FlatArrayMessageReader> reader_;
};

class RpcNetwork::Outgoing final : public capnp::OutgoingRpcMessage {
 public:
  // `first_segment_words` is zero if the size is unknown.
  Outgoing(RpcNetwork& network, unsigned first_segment_words) : network_(network) {
    if (first_segment_words > kInlineWords) {
      builder_.emplace(first_segment_words);
    } else {
      builder_.emplace(kj::arrayPtr(inline_.data(), inline_.size()));
    }
  }

  capnp::AnyPointer::Builder getBody() override { return builder_->getRoot<capnp::AnyPointer>(); }
  void send() override {
    KJ_REQUIRE(
        capnp::computeSerializedSizeInWords(*builder_) <= network_.limits_.traversalLimitInWords,
        "a message is too large to be sent");
    StreamWriter writer(network_.stream_);
    capnp::writeMessage(writer, *builder_);
  }
  std::size_t sizeInWords() override { return builder_->sizeInWords(); }

 private:
  RpcNetwork& network_;
  std::array<capnp::word, kInlineWords> inline_{};
  std::optional<capnp::MallocMessageBuilder> builder_;
};

#pragma GCC diagnostic pop

RpcNetwork::RpcNetwork(KjStream& stream, Side side, capnp::ReaderOptions limits)
    : stream_(stream), side_(side), limits_(limits) {
  peer_vat_.initRoot<capnp::rpc::twoparty::VatId>().setSide(side == Side::CLIENT ? Side::SERVER
                                                                                 : Side::CLIENT);
  auto pair = kj::newPromiseAndFulfiller<void>();
  disconnected_ = kj::mv(pair.fulfiller);
  when_disconnected_ = pair.promise.fork();
}

// --- The one connection -------------------------------------------------------------------------

kj::Maybe<kj::Own<RpcNetwork::Connection>> RpcNetwork::connect(
    capnp::rpc::twoparty::VatId::Reader vat) {
  if (vat.getSide() == side_) return nullptr;
  return lend();
}

kj::Promise<kj::Own<RpcNetwork::Connection>> RpcNetwork::accept() {
  if (side_ == Side::CLIENT || std::exchange(accepted_, true)) return kj::NEVER_DONE;
  return lend();
}

kj::Own<RpcNetwork::Connection> RpcNetwork::lend() {
  ++lent_count_;
  return {static_cast<Connection*>(this), *this};
}

void RpcNetwork::disposeImpl(void* /*connection*/) const {
  if (--lent_count_ == 0) disconnected_->fulfill();
}

capnp::rpc::twoparty::VatId::Reader RpcNetwork::getPeerVatId() {
  return peer_vat_.getRoot<capnp::rpc::twoparty::VatId>();
}

kj::Promise<void> RpcNetwork::shutdown() {
  stream_.shut_down();
  return kj::READY_NOW;
}

// --- Messages -----------------------------------------------------------------------------------

kj::Own<capnp::OutgoingRpcMessage> RpcNetwork::newOutgoingMessage(unsigned first_segment_words) {
  return kj::heap<Outgoing>(*this, first_segment_words);
}

RpcNetwork::Received RpcNetwork::receiveIncomingMessage() {
  return kj::evalNow([this] { return complete(kj::heap<Incoming>(limits_)); });
}

RpcNetwork::Received RpcNetwork::complete(kj::Own<Incoming> message) {
  for (std::span<char> room = message->missing(); !room.empty(); room = message->missing()) {
    const std::size_t taken = stream_.take(room);
    message->filled(taken);
    if (taken == room.size()) continue;
    room = room.subspan(taken);
    return stream_.read(room).then(
        [this, message = kj::mv(message), wanted = room.size()](std::size_t bytes) mutable {
          message->filled(bytes);
          if (bytes == wanted) return complete(kj::mv(message));
          if (!message->has_begun())
            return Received(kj::Maybe<kj::Own<capnp::IncomingRpcMessage>>());
          return Received(KJ_EXCEPTION(DISCONNECTED, "the connection ended within a message"));
        });
  }
  return kj::Maybe<kj::Own<capnp::IncomingRpcMessage>>(kj::mv(message));
}

}  // namespace anchor::io
