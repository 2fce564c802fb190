#pragma once

#include <cstddef>
#include <variant>
#include <vector>

#include "core/base/result.h"
#include "core/discovery/founding.h"
#include "core/raft/types/message.h"
#include "tests/crash/recording.h"

namespace anchor::crash {

// A message to another server. Entries have no payloads, and snapshots no chunks.
struct SentMessage {
  std::size_t event = 0;  // the send of its last byte
  std::size_t server = 0;
  std::variant<raft::Message, FoundingReply> content;
};

// Returns the messages in the order of time, or an error if one cannot be decoded.
Result<std::vector<SentMessage>> decode_peer_traffic(const std::vector<Event>& events);

}  // namespace anchor::crash
