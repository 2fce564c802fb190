#include "sim/world/message_kind.h"

#include <variant>

namespace anchor::sim {

MessageKind kind_of(const raft::Message& message) {
  using enum MessageKind;
  if (const auto* request = std::get_if<raft::RequestVote>(&message.body))
    return request->pre_vote ? kPreVoteRequest : kVoteRequest;
  if (const auto* reply = std::get_if<raft::VoteReply>(&message.body))
    return reply->pre_vote ? kPreVote : kVote;
  if (const auto* append = std::get_if<raft::AppendEntries>(&message.body))
    return append->entries.empty() ? kHeartbeat : kAppend;
  if (std::holds_alternative<raft::Heartbeat>(message.body)) return kHeartbeat;
  if (std::holds_alternative<raft::HeartbeatReply>(message.body)) return kAccept;
  if (std::holds_alternative<raft::Ping>(message.body)) return kPing;
  if (std::holds_alternative<raft::Pong>(message.body)) return kPong;
  // The others have the order of the variant.
  constexpr std::size_t kAhead = 4;
  constexpr std::size_t kWithoutOwnKind = 2;
  static_assert(std::variant_size_v<raft::MessageBody> + kAhead ==
                kMessageKinds.size() + kWithoutOwnKind);
  return static_cast<MessageKind>(message.body.index() + kAhead);
}

raft::Index index_of(const raft::Message& message) {
  return std::visit(
      [](const auto& body) -> raft::Index {
        if constexpr (requires { body.entries; })
          return body.previous.index + (body.entries.empty() ? 0 : 1);
        if constexpr (requires { body.last; }) return body.last.index;
        if constexpr (requires { body.match_index; }) return body.match_index;
        if constexpr (requires { body.previous_index; }) return body.previous_index;
        if constexpr (requires { body.file; }) return body.file.position.index;
        if constexpr (requires { body.position; }) return body.position.index;
        if constexpr (requires { body.read_index; }) return body.read_index;
        if constexpr (requires { body.index; }) return body.index;
        return {};
      },
      message.body);
}

}  // namespace anchor::sim
