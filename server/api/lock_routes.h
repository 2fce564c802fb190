#pragma once

#include <expected>

#include "core/replica/locks/lock_request.h"
#include "io/http/http_message.h"
#include "server/api/replica_request.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// POST /lock/{name} acquires a lock, DELETE releases it.
std::expected<ReplicaRequest, ApiError> parse_lock_request(const io::HttpRequest& request,
                                                           const HttpTarget& target);

io::HttpResponse render(const LockAnswer& answer, const AnswerOptions& options);

}  // namespace anchor::server
