#pragma once

// The events in the responses of etcd's watches.

#include <expected>

#include "core/etcd/watch_messages.h"
#include "server/etcd/messages/etcd_encoding.h"

namespace anchor::etcd {

// Returns the response with these events. For gRPC, this takes time for each event. `previous`: the
// events include the key-values before the changes.
std::expected<Encoded, Status> encode_events(const pb::WatchResponse& head, WatchEvents events,
                                             bool previous, Form form);

}  // namespace anchor::etcd
