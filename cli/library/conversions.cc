#include "cli/library/conversions.h"

#include <utility>

#include "cli/http/key_calls.h"
#include "core/base/text.h"
#include "core/kv/types/limits.h"

namespace anchor::client {
namespace {

ErrorCode code_of(const cli::Failure& failure) {
  switch (failure.code) {
    case cli::ExitCode::kUnknown:
      return ErrorCode::kUnknownOutcome;
    case cli::ExitCode::kNoLeader:
    case cli::ExitCode::kUnreachable:
      return ErrorCode::kUnavailable;
    case cli::ExitCode::kConditionFailed:
      return ErrorCode::kConditionFailed;
    case cli::ExitCode::kNotFound:
      return ErrorCode::kNotFound;
    case cli::ExitCode::kDenied:
      return ErrorCode::kDenied;
    case cli::ExitCode::kInterrupted:
      return ErrorCode::kStopped;
    default:
      break;
  }
  const std::string& code = failure.server_code;
  if (code == "compacted") return ErrorCode::kCompacted;
  if (code.starts_with("bad_") || code == "too_large") return ErrorCode::kInvalidArgument;
  return failure.overload ? ErrorCode::kUnavailable : ErrorCode::kOther;
}

// Replaces a failure's hint, which names options of anchorctl.
const char* next_step(const cli::Failure& failure) {
  switch (failure.code) {
    case cli::ExitCode::kUnknown:
      return "; read the state before repeating the request";
    case cli::ExitCode::kUnreachable:
      if (failure.replaced) return "; read the present state";
      if (failure.met_other_cluster()) return "; if that cluster is meant, restart the program";
      return "; check the endpoints, the TLS options, and that the servers run";
    case cli::ExitCode::kNoLeader:
      return "; try again later";
    case cli::ExitCode::kDenied:
      return "; check the token or certificate, and the user's roles";
    default:
      return failure.server_code == "compacted" ? "; read the present state" : "";
  }
}

}  // namespace

std::unexpected<Error> error_of(const cli::Failure& failure) {
  return std::unexpected(
      Error{code_of(failure), failure.cause + next_step(failure), failure.server_code});
}

cli::Failure of_lease(cli::Failure failure) {
  if (failure.replaced) failure.code = cli::ExitCode::kNotFound;
  return failure;
}

std::unexpected<Error> invalid(std::string message) {
  return std::unexpected(Error{ErrorCode::kInvalidArgument, std::move(message)});
}

std::unexpected<Error> unclear_reply() {
  return error_of(
      {cli::ExitCode::kUnknown, "outcome unknown: the reply is not in anchor's format"});
}

Result<void> check_key(std::string_view key, bool is_prefix) {
  if (kv::valid_key(key) || (is_prefix && key.empty())) return {};
  return invalid("the key, prefix or name has " + std::to_string(key.size()) +
                 " bytes; it must have 1 to " + std::to_string(kv::kKeyBytes));
}

Result<void> check_value(std::string_view value) {
  if (value.size() <= kv::kValueBytes) return {};
  return invalid("the value has " + std::to_string(value.size()) + " bytes; the maximum is " +
                 std::to_string(kv::kValueBytes));
}

Result<void> check_duration(std::string_view name, Milliseconds value, Duration least,
                            Duration most) {
  // In microseconds, `value` could overflow.
  if (value.count() >= least / 1ms && value.count() <= most / 1ms) return {};
  return invalid(std::string(name) + " must be from " + duration_text(least) + " to " +
                 duration_text(most));
}

Result<void> check_ttl(Milliseconds ttl) {
  return check_duration("ttl", ttl, kv::kLeaseTtlLeast, kv::kLeaseTtlMost);
}

Result<void> check_all(std::initializer_list<Result<void>> checks) {
  for (const Result<void>& check : checks) {
    if (!check) return check;
  }
  return {};
}

Result<KeyValue> item_of(const cli::Json& json) {
  auto item = cli::key_value_in(json);
  if (!item) return error_of(item.error());
  return *std::move(item);
}

Result<void> append_items(const cli::Json& json, std::vector<KeyValue>& items) {
  for (const cli::Json& element : cli::list_in(json, "kvs")) {
    auto item = TRY(item_of(element));
    items.push_back(std::move(item));
  }
  return {};
}

Result<Erased> erased_of(const std::expected<cli::HttpReplyIn, cli::Failure>& reply) {
  if (!reply) return error_of(reply.error());
  const auto json = cli::json_of(*reply);
  if (!json || !json->contains("deleted")) return unclear_reply();
  return Erased{cli::number_in(*json, "revision"), cli::number_in(*json, "deleted")};
}

}  // namespace anchor::client
