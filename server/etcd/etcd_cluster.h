#pragma once

#include <vector>

#include "server/etcd/etcd_calls.h"

// The methods of etcd's services Cluster, Maintenance and Auth, and its two plain routes.
namespace anchor::etcd {

// Each of these answers its call, now or later.
void member_list(Calls& calls, const Call& call, const Request& request);
void status(Calls& calls, const Call& call);
void alarm(Calls& calls, const Call& call, const Request& request);
// Requires: the caller was identified by the request's password.
// `limit_reached` logs its text, and must outlive the call.
void authenticate(Calls& calls, const Call& call,
                  const std::function<void(const std::string&)>& limit_reached);
void auth_status(Calls& calls, const Call& call);

io::HttpResponse render_version();
io::HttpResponse render_health(const std::vector<server::HealthCheck>& checks);

}  // namespace anchor::etcd
