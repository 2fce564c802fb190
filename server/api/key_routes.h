#pragma once

#include <expected>

#include "core/kv/commands/command.h"
#include "core/replica/replica_io.h"
#include "io/http/http_message.h"
#include "server/api/replica_request.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// /kv/{key} and /kv/: reads and writes of keys. key_ranges.h has what concerns many keys.

// Requires: the method is GET, HEAD, PUT, POST or DELETE.
std::expected<ReplicaRequest, ApiError> parse_key_request(const io::HttpRequest& request,
                                                          const HttpTarget& target);

io::HttpResponse render(const kv::PutDone& done, const AnswerOptions& options);
io::HttpResponse render(const kv::DeleteDone& done, const AnswerOptions& options);
io::HttpResponse render(const kv::ConditionFailed& failed, const AnswerOptions& options);
// Renders a write that compared entity tags in a transaction (write_if()) like a plain write.
io::HttpResponse render_tagged_write(const kv::TransactionDone& done, const AnswerOptions& options);
io::HttpResponse render(const ReadDone& done, const AnswerOptions& options);
io::HttpResponse render(const RevisionCompacted& read, const AnswerOptions& options);
io::HttpResponse render(const RevisionInFuture& future, const AnswerOptions& options);

}  // namespace anchor::server
