#pragma once

#include "server/etcd/etcd_streams.h"
#include "server/streams/watch_pump.h"

// The methods for locks and elections that do not wait in a queue (etcd_queues.h). Each answers its
// call, now or later.
namespace anchor::etcd {

void unlock(Calls& calls, const Call& call, const Request& request);
// For Proclaim and Resign.
void act_as_leader(Calls& calls, const Call& call, const Request& request);
void election_leader(Calls& calls, const Call& call, const Request& request);
// `pump` must outlive the answer.
void observe(Calls& calls, Streams& streams, server::WatchPump& pump, const Call& call,
             const Request& request);

}  // namespace anchor::etcd
