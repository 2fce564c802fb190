#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "core/raft/types/admin.h"
#include "core/replica/replica_io.h"
#include "io/http/http_message.h"
#include "server/node/node_status.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// The bodies of POST /join, /remove, /promote and /transfer are requests to the leader.
std::expected<raft::AdminRequest, ApiError> parse_join(const io::HttpRequest& request,
                                                       const HttpTarget& target);
std::expected<raft::AdminRequest, ApiError> parse_remove(const io::HttpRequest& request,
                                                         const HttpTarget& target);
std::expected<raft::AdminRequest, ApiError> parse_promote(const io::HttpRequest& request,
                                                          const HttpTarget& target);
std::expected<raft::AdminRequest, ApiError> parse_transfer(const io::HttpRequest& request,
                                                           const HttpTarget& target);

// GET /members.
struct MembersRequest {};

io::HttpResponse render_members(const monitor::Members& members);

// Renders the answer to a change of the members or of the leader. `leader` is the leader after the
// change, if known.
io::HttpResponse render_admin(const raft::AdminRequest& request, const Outcome& outcome,
                              const std::optional<LeaderInfo>& leader);
// Renders an error with the fields that all answers to such requests have.
io::HttpResponse render_admin_error(const ApiError& error,
                                    const std::optional<LeaderInfo>& leader = std::nullopt);

}  // namespace anchor::server
