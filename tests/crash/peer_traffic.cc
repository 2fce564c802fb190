#include "tests/crash/peer_traffic.h"

#include <capnp/any.h>
#include <capnp/rpc.capnp.h>
#include <capnp/serialize.h>

#include <cstring>
#include <map>
#include <optional>
#include <string>

#include "core/codec/founding_codec.h"
#include "core/codec/frame.h"
#include "core/codec/message_codec.h"
#include "proto/message.capnp.h"

namespace anchor::crash {
namespace {

using Contents = std::vector<decltype(SentMessage::content)>;

// One direction of a connection.
struct Stream {
  bool is_http = false;
  std::string unparsed{};

  // Removes the first message of Cap'n Proto. Returns nullopt if it is incomplete.
  std::optional<kj::Array<capnp::word>> take_message() {
    auto words = kj::heapArray<capnp::word>(unparsed.size() / sizeof(capnp::word));
    if (words.size() == 0) return std::nullopt;
    std::memcpy(words.asBytes().begin(), unparsed.data(), words.asBytes().size());
    const std::size_t size = capnp::expectedSizeInWordsFromPrefix(words);
    if (size > words.size()) return std::nullopt;
    unparsed.erase(0, size * sizeof(capnp::word));
    return words;
  }
};

Bytes copy_of(capnp::Data::Reader data) {
  return Bytes::copy_of(std::string_view(data.asChars().begin(), data.size()));
}

Result<raft::Message> decode_without_data(const Bytes& frame) {
  const auto cluster = codec::decode_frame<proto::Message>(
      frame, [](proto::Message::Reader reader) -> Result<raft::ClusterId> {
        return raft::ClusterId(reader.getClusterId());
      });
  if (!cluster) return std::unexpected(cluster.error());
  Result<raft::Message> message = codec::decode_message(*cluster, frame);
  if (!message) return message;
  if (auto* append = std::get_if<raft::AppendEntries>(&message->body)) {
    for (raft::Entry& entry : append->entries) entry.payload = raft::NoOp();
  } else if (auto* install = std::get_if<raft::InstallSnapshot>(&message->body)) {
    install->chunk = {};
  }
  return message;
}

// A return does not name its method, so the first field tells them apart (proto/peer.capnp): only
// the call and the return of `deliver` have a list of frames there.
Result<Contents> decode_rpc(capnp::rpc::Message::Reader rpc) {
  Contents contents;
  const bool returns = rpc.isReturn() && rpc.getReturn().isResults();
  if (!returns && !rpc.isCall()) return contents;
  const auto payload = returns ? rpc.getReturn().getResults() : rpc.getCall().getParams();
  if (!payload.getContent().isStruct()) return contents;
  const auto fields = payload.getContent().getAs<capnp::AnyStruct>().getPointerSection();
  if (fields.size() == 0 || !fields[0].isList()) return contents;
  if (fields[0].getAs<capnp::AnyList>().getElementSize() == capnp::ElementSize::POINTER) {
    for (const capnp::Data::Reader frame : fields[0].getAs<capnp::List<capnp::Data>>()) {
      Result<raft::Message> message = decode_without_data(copy_of(frame));
      if (!message) return std::unexpected(message.error());
      contents.emplace_back(*std::move(message));
    }
  } else if (returns) {
    // The texts that other methods return have no valid checksum.
    auto reply = codec::decode_founding_reply(copy_of(fields[0].getAs<capnp::Data>()));
    if (reply) contents.emplace_back(*std::move(reply));
  }
  return contents;
}

Result<Contents> decode_words(kj::ArrayPtr<const capnp::word> words) {
  try {
    capnp::FlatArrayMessageReader reader(words);
    return decode_rpc(reader.getRoot<capnp::rpc::Message>());
  } catch (const kj::Exception& exception) {
    return failure(exception.getDescription().cStr());
  }
}

}  // namespace

Result<std::vector<SentMessage>> decode_peer_traffic(const std::vector<Event>& events) {
  std::vector<SentMessage> messages;
  std::array<std::map<std::uint64_t, Stream>, kServers.size()> streams;  // by the socket's inode
  for (std::size_t i = 0; i < events.size(); ++i) {
    const Event& event = events[i];
    if (event.operation == Operation::kStart) streams[event.server].clear();
    if (event.operation != Operation::kSend) continue;
    const Stream first{.is_http = event.data.starts_with("HTTP/")};
    Stream& stream = streams[event.server].try_emplace(event.inode, first).first->second;
    if (stream.is_http) continue;
    stream.unparsed += event.data;
    while (const auto words = stream.take_message()) {
      Result<Contents> contents = decode_words(*words);
      if (!contents) {
        return failure("cannot decode what " + kServers[event.server] + " sent in event " +
                       std::to_string(i) + ": " + contents.error().message);
      }
      for (auto& content : *contents) messages.push_back({i, event.server, std::move(content)});
    }
  }
  return messages;
}

}  // namespace anchor::crash
