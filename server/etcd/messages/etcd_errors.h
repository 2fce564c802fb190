#pragma once

// The errors of etcd's API. Clients recognise an error by its exact text, and retry by its code.

#include <array>
#include <cstdint>
#include <string>

#include "core/replica/replica_io.h"
#include "io/grpc/grpc_codec.h"
#include "server/etcd/messages/etcd_request.h"
#include "server/requests/api_errors.h"

namespace anchor::etcd {

using Code = io::GrpcCode;
// All status codes of gRPC by their numbers, as Go's library names them.
inline constexpr std::array kCodeNames{
    "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
    "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
    "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
    "DataLoss", "Unauthenticated"};

struct Status {
  Code code = Code::kInternal;
  std::string message{};
};

// Returns an error with one of etcd's texts, which all have the same prefix.
Status etcd_error(Code code, std::string_view text);
Status invalid(std::string_view text);
Status no_leader();
Status server_stopped();
Status too_many_requests();
Status deadline_exceeded();
// The request has run, but there is no room for its answer. Clients repeat only reads after this.
Status answer_dropped();
Status request_too_large();
Status revision_compacted();
Status login_failed();

// Returns the refusal in a form after which clients repeat the call, if it is one of overload. For
// logins and renewals of leases, without which clients give up their watches and leases.
Status worth_repeating(Status status);

// Translates an error of anchor's own API. `has_token`: the client has sent credentials.
Status status_of(const server::ApiError& error, bool has_token);
// Requires: the outcome is a failure, but not a refusal for lack of a right.
Status status_of(const Outcome& outcome);

io::HttpResponse render_status(const Status& status, Form form);
// Returns the last line of a JSON stream that fails.
std::string json_stream_error(const Status& status);
// Returns the error as the reason for cancelling a watch, in the words that Go's client expects.
std::string cancel_reason(const Status& status);

}  // namespace anchor::etcd
