#pragma once

#include <expected>
#include <string>
#include <vector>

#include "core/kv/keys/usage.h"
#include "core/kv/users/access.h"
#include "io/diagnosis/health/client_load.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

// Who loads the cluster, and what fills it.
namespace anchor::server {

// GET /clients.
struct ClientsRequest {};
struct ClusterLoad {
  monitor::ClientLoads clients{};
  std::vector<std::string> missing{};  // servers whose clients are not included
};
// Leaves out each prefix under which the caller may not read all keys.
io::HttpResponse render_clients(ClusterLoad load, const kv::Access& access, const Caller& caller);

// GET /usage.
std::expected<kv::UsageQuery, ApiError> parse_usage_request(const io::HttpRequest& request,
                                                            const HttpTarget& target);
io::HttpResponse render_usage(const kv::Usage& usage, const io::Json& owners,
                              bool with_stored_bytes);

}  // namespace anchor::server
