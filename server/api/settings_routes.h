#pragma once

#include <expected>
#include <variant>

#include "core/kv/commands/command.h"
#include "core/kv/types/settings.h"
#include "io/http/http_message.h"
#include "server/api/replica_request.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// GET /settings: the replicated settings that this server has applied.
struct SettingsRequest {};

// PUT /settings. The body has the settings that change.
std::expected<ReplicaRequest, ApiError> parse_change_settings(const io::HttpRequest& request,
                                                              const HttpTarget& target);

// POST /compact?revision=N
std::expected<ReplicaRequest, ApiError> parse_compact(const io::HttpRequest& request,
                                                      const HttpTarget& target);

io::HttpResponse render(const kv::CompactionDone& done, const AnswerOptions& options);
io::HttpResponse render_settings(const kv::Settings& settings);
io::HttpResponse render(const kv::SettingsChanged& changed, const AnswerOptions& options);

}  // namespace anchor::server
