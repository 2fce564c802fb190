#pragma once

#include "server/etcd/etcd_streams.h"

// The methods of etcd's service Lease. Each answers its call, now or later.
namespace anchor::etcd {

void lease_grant(Calls& calls, const Call& call, const Request& request);
void lease_revoke(Calls& calls, const Call& call, const Request& request);
void lease_keep_alive(Streams& streams, const Call& call, const Request& request);
void lease_time_to_live(Calls& calls, const Call& call, const Request& request);
void lease_leases(Calls& calls, const Call& call);

}  // namespace anchor::etcd
