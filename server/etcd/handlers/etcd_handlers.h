#pragma once

#include "core/etcd/watch_pump.h"
#include "core/etcd/watch_session.h"
#include "server/access/passwords.h"
#include "server/etcd/calls/etcd_streams.h"

// The handlers that keep no state between calls. Each answers its call, now or later.
namespace anchor::etcd {

// --- etcd_keys.cc -------------------------------------------------------------------------------

void range(Calls& calls, const Call& call, const Request& request);
void put(Calls& calls, const Call& call, const Request& request,
         const server::PreparedValues& values);
void delete_range(Calls& calls, const Call& call, const Request& request);
void txn(Calls& calls, const Call& call, const Request& request,
         const server::PreparedValues& values);
void compact(Calls& calls, const Call& call, const Request& request);

// --- etcd_watches.cc ----------------------------------------------------------------------------

void open_watch_stream(Streams& streams, WatchSessions& sessions, const Call& call,
                       const Request& request);

// --- etcd_leases.cc -----------------------------------------------------------------------------

void lease_grant(Calls& calls, const Call& call, const Request& request);
void lease_revoke(Calls& calls, const Call& call, const Request& request);
void lease_keep_alive(Streams& streams, const Call& call, const Request& request);
void lease_time_to_live(Calls& calls, const Call& call, const Request& request);
void lease_leases(Calls& calls, const Call& call);

// --- etcd_elections.cc --------------------------------------------------------------------------

void unlock(Calls& calls, const Call& call, const Request& request);
// For Proclaim and Resign.
void act_as_leader(Calls& calls, const Call& call, const Request& request);
void election_leader(Calls& calls, const Call& call, const Request& request);
// `pump` must outlive the answer.
void observe(Calls& calls, Streams& streams, WatchPump& pump, const Call& call,
             const Request& request);

// --- etcd_members.cc ----------------------------------------------------------------------------

void member_list(Calls& calls, const Call& call, const Request& request);
void member_add(Calls& calls, const Call& call, const Request& request);
// For MemberRemove, MemberUpdate and MemberPromote.
void member_change(Calls& calls, const Call& call, const Request& request);
void move_leader(Calls& calls, const Call& call, const Request& request);

// --- etcd_cluster.cc ----------------------------------------------------------------------------

void status(Calls& calls, const Call& call);
void defragment(Calls& calls, const Call& call);
void alarm(Calls& calls, const Call& call, const Request& request);
// Requires: the caller was identified by the request's password.
// `limit_reached` logs its text, and must outlive the call.
void authenticate(Calls& calls, const Call& call,
                  const std::function<void(const std::string&)>& limit_reached);
void auth_status(Calls& calls, const Call& call);
void check_health(Streams& streams, Calls& calls, const Call& call, const Request& request);

// --- etcd_users.cc ------------------------------------------------------------------------------

// For UserGet, UserList, RoleGet and RoleList.
void read_access(Calls& calls, const Call& call, const Request& request);
// For the methods that change users and roles, or switch access control. `passwords` must outlive
// the call.
void change_access(Calls& calls, server::Passwords& passwords, const Call& call,
                   const Request& request);

}  // namespace anchor::etcd
