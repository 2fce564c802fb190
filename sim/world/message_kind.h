#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "core/raft/types/message.h"

namespace anchor::sim {

// The kinds of messages that traces and reports tell apart.
enum class MessageKind : std::uint8_t {
  kAny,
  kPreVoteRequest,
  kPreVote,
  kVoteRequest,
  kVote,
  kAppend,
  kHeartbeat,
  kAccept,
  kReject,
  kSnapshot,
  kSnapshotAccept,
  kReadRequest,
  kReadReply,
  kTimeoutNow,
  kMembershipQuery,
  kNotMember,
  kForward,
  kForwardReply,
  kDigest,
  kPing,
  kPong,
};
inline constexpr auto kMessageKinds = std::to_array<std::string_view>(
    {"any",        "pre-vote-request", "pre-vote",         "vote-request",
     "vote",       "append",           "heartbeat",        "accept",
     "reject",     "snapshot",         "snapshot-accept",  "read-request",
     "read-reply", "timeout-now",      "membership-query", "not-member",
     "forward",    "forward-reply",    "digest",           "ping",
     "pong"});

MessageKind kind_of(const raft::Message& message);
// Returns the index that the message is about, which for entries is that of the first; zero if it
// has none.
raft::Index index_of(const raft::Message& message);

}  // namespace anchor::sim
