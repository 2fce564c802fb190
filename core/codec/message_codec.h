#pragma once

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/raft/types/message.h"

namespace anchor::codec {

// Returns the message as a frame (frame.h) of proto/message.capnp, which includes the cluster's id.
Bytes encode_message(raft::ClusterId cluster_id, const raft::Message& message);

// Accepts untrusted input. Returns an error if the frame is damaged, truncated or invalid, or from
// another cluster. The payloads of entries are slices of `frame`.
Result<raft::Message> decode_message(raft::ClusterId cluster_id, const Bytes& frame);

}  // namespace anchor::codec
