#pragma once

#include <expected>

#include "core/kv/commands/command.h"
#include "core/kv/store/store_state.h"
#include "io/http/http_message.h"
#include "server/api/replica_request.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

// Compressed values (docs/operate/compression.md). The setting that switches them off is in
// settings_routes.h.
namespace anchor::server {

// GET /compression.
struct CompressionRequest {};
// Names an excluded prefix only if the caller may change the list, or read all keys with it.
io::HttpResponse render_compression(const kv::StoreState& store, const Caller& caller);

// PUT /compression/excluded, whose body has all prefixes, and POST, whose body has those to add and
// to remove.
std::expected<ReplicaRequest, ApiError> parse_change_excluded(const io::HttpRequest& request,
                                                              const HttpTarget& target);
// POST /compression/retire.
std::expected<ReplicaRequest, ApiError> parse_retire_dictionaries(const io::HttpRequest& request,
                                                                  const HttpTarget& target);
io::HttpResponse render(const kv::CompressionChanged& changed, const AnswerOptions& options);

}  // namespace anchor::server
