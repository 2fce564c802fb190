#pragma once

#include <cstddef>
#include <variant>

#include "core/raft/types/message.h"

// Two servers have two connections in each direction. The first carries entries, snapshots and
// forwarded writes in their order. The second carries only small messages, which overtake them.
namespace anchor::raft {

// A larger message would delay heartbeats on a slow link.
inline constexpr std::size_t kOvertakingBytesMost = 4 << 10;

// Returns whether the message is one that only servers with a second connection know.
inline bool is_heartbeat_or_ping(const MessageBody& body) {
  return std::holds_alternative<Heartbeat>(body) || std::holds_alternative<HeartbeatReply>(body) ||
         std::holds_alternative<Ping>(body) || std::holds_alternative<Pong>(body);
}

// Returns whether the message should take the second connection while the first is busy.
inline bool may_overtake(const MessageBody& body, std::size_t frame_bytes) {
  if (const auto* request = std::get_if<ForwardRequest>(&body))
    return std::holds_alternative<Query>(request->proposal) && !request->withdraws;
  return frame_bytes <= kOvertakingBytesMost && !std::holds_alternative<AppendEntries>(body) &&
         !std::holds_alternative<InstallSnapshot>(body);
}

}  // namespace anchor::raft
