#pragma once

#include "server/access/passwords.h"
#include "server/etcd/etcd_calls.h"

// The methods of etcd's service Auth for users and roles. Each answers its call, now or later.
namespace anchor::etcd {

// For UserGet, UserList, RoleGet and RoleList.
void read_access(Calls& calls, const Call& call, const Request& request);
// Requires: changes_access(request.method), and `passwords` outlives the call.
void change_access(Calls& calls, server::Passwords& passwords, const Call& call,
                   const Request& request);

}  // namespace anchor::etcd
