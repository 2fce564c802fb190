#pragma once

#include "server/etcd/etcd_calls.h"

// The methods of etcd's service Cluster, and MoveLeader. Each answers its call, now or later.
namespace anchor::etcd {

void member_list(Calls& calls, const Call& call, const Request& request);
void member_add(Calls& calls, const Call& call, const Request& request);
// For MemberRemove, MemberUpdate and MemberPromote.
void member_change(Calls& calls, const Call& call, const Request& request);
void move_leader(Calls& calls, const Call& call, const Request& request);

}  // namespace anchor::etcd
