#pragma once

#include <expected>
#include <optional>

#include "core/kv/commands/command.h"
#include "io/http/http_message.h"
#include "server/api/replica_request.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// Sessions, in which a write that a client repeats is applied once.

// POST /session.
std::expected<ReplicaRequest, ApiError> parse_open_session(const io::HttpRequest& request,
                                                           const HttpTarget& target);
// DELETE /session/{id}.
std::expected<ReplicaRequest, ApiError> parse_close_session(const io::HttpRequest& request,
                                                            const HttpTarget& target);

// Returns the Anchor-Session and Anchor-Sequence headers of a write, which go together; nullopt if
// the write belongs to no session.
std::expected<std::optional<kv::SessionWrite>, ApiError> session_write_of(
    const io::HttpRequest& request);

io::HttpResponse render(const kv::SessionOpened& opened, const AnswerOptions& options);
io::HttpResponse render(const kv::SessionClosed& closed, const AnswerOptions& options);
io::HttpResponse render(const kv::SessionsExpired& expired, const AnswerOptions& options);

}  // namespace anchor::server
