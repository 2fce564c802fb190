#pragma once

#include "server/etcd/etcd_streams.h"

// The methods of etcd's services Maintenance and Health that report on one server, and its logins.
namespace anchor::etcd {

// Each of these answers its call, now or later.
void status(Calls& calls, const Call& call);
void alarm(Calls& calls, const Call& call, const Request& request);
// Requires: the caller was identified by the request's password.
// `limit_reached` logs its text, and must outlive the call.
void authenticate(Calls& calls, const Call& call,
                  const std::function<void(const std::string&)>& limit_reached);
void auth_status(Calls& calls, const Call& call);
void check_health(Streams& streams, Calls& calls, const Call& call, const Request& request);

}  // namespace anchor::etcd
