#include "server/etcd/messages/etcd_errors.h"

#include <algorithm>
#include <array>
#include <utility>

namespace anchor::etcd {
namespace {

struct HttpStatus {
  Code code;
  int number;
  std::string_view name;
};

const HttpStatus& http_status_of(Code code) {
  static constexpr auto kStatuses = std::to_array<HttpStatus>({
      {Code::kUnknown, 500, "Internal Server Error"},
      {Code::kInvalidArgument, 400, "Bad Request"},
      {Code::kDeadlineExceeded, 504, "Gateway Timeout"},
      {Code::kNotFound, 404, "Not Found"},
      {Code::kPermissionDenied, 403, "Forbidden"},
      {Code::kResourceExhausted, 429, "Too Many Requests"},
      {Code::kFailedPrecondition, 400, "Bad Request"},
      {Code::kOutOfRange, 400, "Bad Request"},
      {Code::kUnimplemented, 501, "Not Implemented"},
      {Code::kInternal, 500, "Internal Server Error"},
      {Code::kUnavailable, 503, "Service Unavailable"},
      {Code::kUnauthenticated, 401, "Unauthorized"},
  });
  return *std::ranges::find(kStatuses, code, &HttpStatus::code);
}

std::string json_string(const std::string& text) {
  return nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

Status no_space() {
  return etcd_error(Code::kResourceExhausted, "mvcc: database space exceeded");
}

Status future_revision() {
  return etcd_error(Code::kOutOfRange, "mvcc: required revision is a future revision");
}

Status status_of(kv::Unmet::Reason reason) {
  switch (reason) {
    case kv::Unmet::Reason::kKeyMissing:
      return invalid("key not found");
    case kv::Unmet::Reason::kCompacted:
      return revision_compacted();
    case kv::Unmet::Reason::kFutureRevision:
      return future_revision();
    case kv::Unmet::Reason::kLeaseExists:
      break;
  }
  return etcd_error(Code::kFailedPrecondition, "lease already exists");
}

Status status_of(const kv::CommandResult& result) {
  if (const auto* unmet = std::get_if<kv::Unmet>(&result)) return status_of(unmet->reason);
  if (std::holds_alternative<kv::OverQuota>(result)) return no_space();
  if (std::holds_alternative<kv::LeaseUnknown>(result)) {
    return etcd_error(Code::kNotFound, "requested lease not found");
  }
  // With etcd's text for a full store, clients would look for its alarm.
  if (const auto* exceeded = std::get_if<kv::QuotaExceeded>(&result))
    return {Code::kResourceExhausted, server::quota_exceeded(*exceeded).message};
  if (const auto* full = std::get_if<kv::LeasesFull>(&result)) {
    if (full->but_for_reserve)
      return {Code::kResourceExhausted, server::too_many_leases(*full).message};
    return {Code::kResourceExhausted, "too many leases: raise the setting lease_count"};
  }
  if (const auto* refused = std::get_if<kv::ChangeRefused>(&result))
    return {Code::kInvalidArgument, refused->message};
  if (std::holds_alternative<kv::InvalidCommand>(result))
    return {Code::kFailedPrecondition, server::command_refused().message};
  return {Code::kInternal, "the store's answer does not fit the request"};
}

}  // namespace

Status etcd_error(Code code, std::string_view text) {
  return {code, "etcdserver: " + std::string(text)};
}
Status invalid(std::string_view text) {
  return etcd_error(Code::kInvalidArgument, text);
}
Status no_leader() {
  return etcd_error(Code::kUnavailable, "no leader");
}
Status server_stopped() {
  return etcd_error(Code::kUnavailable, "server stopped");
}
Status too_many_requests() {
  return etcd_error(Code::kResourceExhausted, "too many requests");
}
Status deadline_exceeded() {
  return {Code::kDeadlineExceeded, "context deadline exceeded"};
}
Status answer_dropped() {
  return {Code::kUnavailable,
          "the request has run, but too many large answers wait for their clients; a write has "
          "been applied"};
}
Status request_too_large() {
  return invalid("request is too large");
}
Status revision_compacted() {
  return etcd_error(Code::kOutOfRange, "mvcc: required revision has been compacted");
}
Status login_failed() {
  return invalid("authentication failed, invalid user ID or password");
}

Status worth_repeating(Status status) {
  if (status.code != Code::kResourceExhausted) return status;
  // Go's client would take the code from the text of etcd's error.
  return {Code::kUnavailable, status.message + "; try again"};
}

Status status_of(const server::ApiError& error, bool has_token) {
  if (error.needs_certificate) return {Code::kUnauthenticated, error.message};
  switch (error.status) {
    case 401:
      return has_token ? etcd_error(Code::kUnauthenticated, "invalid auth token")
                       : invalid("user name is empty");
    case 403:
      if (error.code != "forbidden") return {Code::kPermissionDenied, error.message};
      return etcd_error(Code::kPermissionDenied, "permission denied");
    case 413:
      return request_too_large();
    case 429:
      return {Code::kResourceExhausted, error.message};
    case 503:
      if (error.code == "overloaded") return too_many_requests();
      return {Code::kUnavailable, error.message};
    default:
      return {Code::kInvalidArgument, error.message};
  }
}

Status status_of(const Outcome& outcome) {
  if (const auto* applied = std::get_if<WriteApplied>(&outcome)) return status_of(applied->result);
  if (std::holds_alternative<RevisionCompacted>(outcome)) return revision_compacted();
  if (std::holds_alternative<RevisionInFuture>(outcome)) return future_revision();
  const auto* refused = std::get_if<NotApplied>(&outcome);
  if (refused == nullptr) return etcd_error(Code::kUnavailable, "request timed out");
  switch (refused->reason) {
    case Refusal::kOverloaded:
      return too_many_requests();
    case Refusal::kShortOfDisk:
    case Refusal::kShortOfMemory:
      return no_space();
    case Refusal::kStateDistrusted:
      return status_of(server::state_distrusted(), false);
    case Refusal::kNoLeader:
    case Refusal::kAgeUnknown:
      break;
  }
  return no_leader();
}

io::HttpResponse render_status(const Status& status, Form form) {
  io::HttpResponse response{.status = http_status_of(status.code).number};
  const int code = std::to_underlying(status.code);
  if (form == Form::kGrpc) {
    response.grpc_status = {code, status.message};
    return response;
  }
  const std::string text = json_string(status.message);
  response.add_header("Content-Type", "application/json");
  response.body =
      R"({"error":)" + text + R"(,"message":)" + text + R"(,"code":)" + std::to_string(code) + "}";
  return response;
}

std::string json_stream_error(const Status& status) {
  const HttpStatus& http = http_status_of(status.code);
  return R"({"error":{"grpc_code":)" + std::to_string(std::to_underlying(status.code)) +
         R"(,"http_code":)" + std::to_string(http.number) + R"(,"message":)" +
         json_string(status.message) + R"(,"http_status":")" + std::string(http.name) + "\"}}\n";
}

std::string cancel_reason(const Status& status) {
  return "rpc error: code = " + std::string(kCodeNames[std::to_underlying(status.code)]) +
         " desc = " + status.message;
}

}  // namespace anchor::etcd
