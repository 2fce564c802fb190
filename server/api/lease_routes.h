#pragma once

#include <expected>
#include <optional>
#include <string_view>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/kv/commands/command.h"
#include "core/replica/replica_io.h"
#include "io/http/http_message.h"
#include "server/api/replica_request.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// POST /lease grants a lease, GET lists all leases.
std::expected<ReplicaRequest, ApiError> parse_leases(const io::HttpRequest& request,
                                                     const HttpTarget& target);
// GET /lease/{id} shows a lease, DELETE revokes it.
std::expected<ReplicaRequest, ApiError> parse_one_lease(const io::HttpRequest& request,
                                                        const HttpTarget& target);
// DELETE /lease/owner/{id} revokes all leases of a user.
std::expected<ReplicaRequest, ApiError> parse_revoke_all(const io::HttpRequest& request,
                                                         const HttpTarget& target);
// POST /lease/{id}/keepalive renews a lease.
std::expected<ReplicaRequest, ApiError> parse_keep_alive(const io::HttpRequest& request,
                                                         const HttpTarget& target);

// Parses the TTL of a lease, such as "30s".
Result<Duration> parse_ttl(std::string_view text);
// Returns nullopt if the text is not a lease's id.
std::optional<kv::LeaseId> parse_lease_id(std::string_view text);

io::HttpResponse render(const kv::LeaseGranted& granted, const AnswerOptions& options);
io::HttpResponse render(const kv::LeaseRevoked& revoked, const AnswerOptions& options);
io::HttpResponse render(const kv::LeasesRevoked& revoked, const AnswerOptions& options);
// Renders the answer to a request that shows or renews one lease.
io::HttpResponse render(const LeaseQueryDone& told, const AnswerOptions& options);
// Renders the list of all leases, which is produced as the client takes it.
io::HttpResponse render(const LeasesRead& read, const AnswerOptions& options);

}  // namespace anchor::server
