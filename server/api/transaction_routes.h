#pragma once

#include <expected>

#include "core/kv/commands/command.h"
#include "io/http/http_message.h"
#include "server/api/replica_request.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// POST /txn. Returns an error for a transaction that the store would not accept.
std::expected<ReplicaRequest, ApiError> parse_transaction(const io::HttpRequest& request,
                                                          const HttpTarget& target);

io::HttpResponse render(const kv::TransactionDone& done, const AnswerOptions& options);

}  // namespace anchor::server
