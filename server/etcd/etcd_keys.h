#pragma once

#include "server/etcd/etcd_calls.h"

// The methods of etcd's service KV. Each answers its call, now or later.
namespace anchor::etcd {

// Returns the read that sees at least what this server has told its clients.
Read read_of(const Calls& calls, decltype(Read::of) what, bool serializable);

void range(Calls& calls, const Call& call, const Request& request);
void put(Calls& calls, const Call& call, const Request& request);
void delete_range(Calls& calls, const Call& call, const Request& request);
void txn(Calls& calls, const Call& call, const Request& request);
void compact(Calls& calls, const Call& call, const Request& request);

}  // namespace anchor::etcd
