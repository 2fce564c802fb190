#include "cli/http/reply_verdict.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "cli/http/endpoint.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

constexpr Duration kLongestPause = 1s;

// The server's error reply. Missing fields are left empty.
struct ServerError {
  std::string message{};
  std::string code{};
  std::string kind{};
  std::string outcome{};
  std::string leader{};
  std::optional<Duration> retry_after{};
};

void take_text(const nlohmann::json& json, const char* name, std::string& target) {
  const auto found = json.find(name);
  if (found != json.end() && found->is_string()) target = found->get<std::string>();
}

ServerError parse_error(const HttpReplyIn& reply) {
  ServerError error{.message = "status " + std::to_string(reply.status)};
  const auto json = nlohmann::json::parse(reply.body, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) {
    // Unless the request accepts JSON, an error is the line "code: message".
    for (const std::string code : {"unauthenticated", "forbidden", "too_many_attempts"}) {
      if (!reply.body.starts_with(code + ":")) continue;
      error.code = code;
      error.message = trimmed(std::string_view(reply.body).substr(code.size() + 1));
    }
    return error;
  }
  take_text(json, "error", error.message);
  take_text(json, "code", error.code);
  take_text(json, "kind", error.kind);
  take_text(json, "outcome", error.outcome);
  const auto leader = json.find("leader");
  if (leader != json.end() && leader->is_object()) {
    take_text(*leader, "http_address", error.leader);
    // The address is used in URLs, so it must be valid.
    if (!parse_endpoints(error.leader)) error.leader.clear();
  }
  const auto retry = json.find("retry_after_ms");
  if (retry != json.end() && retry->is_number_unsigned()) {
    const auto most = static_cast<std::uint64_t>(kLongestPause / 1ms);
    error.retry_after = std::chrono::milliseconds(std::min(retry->get<std::uint64_t>(), most));
  }
  return error;
}

// Returns a hint where to find the objects that exist.
std::string hint_for_missing(const HttpRequestOut& request) {
  const std::string_view target = request.target;
  const bool of_keys = target.starts_with("/kv/") || target.starts_with("/txn");
  // A write of keys can only fail in this way because its lease does not exist.
  if (target.starts_with("/lease") || (of_keys && request.writes())) {
    return "'anchorctl lease list' shows the leases";
  }
  if (target.starts_with("/quotas"))
    return "'anchorctl quota list' and 'anchorctl user list' show what exists";
  if (target.starts_with("/auth"))
    return "'anchorctl user list' and 'anchorctl role list' show what exists";
  if (of_keys) return "'anchorctl ls' lists the keys";
  if (target.starts_with("/session")) return "the session may have expired; open another one";
  return "'anchorctl member list' shows the members";
}

// Returns a hint how to find out whether a write was applied, and what to do then.
std::string hint_for_unknown(std::string_view target) {
  struct Hint {
    std::string_view target;
    const char* text;
  };
  static constexpr auto kHints = std::to_array<Hint>({
      {"/kv/?", "the keys may or may not be deleted; 'anchorctl ls' shows the remaining keys"},
      {"/kv/",
       "the write may or may not be applied; read the key to check, and repeat the write with "
       "--if-rev or --if-absent"},
      {"/txn", "the transaction may or may not be applied; read its keys to check"},
      {"/lease", "'anchorctl lease list' shows the leases; an unused lease expires"},
      {"/session", "an unused session expires"},
      {"/lock/",
       "if the lock was acquired, it expires after its --ttl. On long links, --ttl must exceed "
       "twenty round trips between the servers"},
      {"/auth/users", "'anchorctl user list' shows the users; it is safe to repeat the change"},
      {"/auth/roles", "'anchorctl role list' shows the roles; it is safe to repeat the change"},
      {"/auth", "'anchorctl auth status' shows the state; it is safe to repeat the change"},
      {"/settings", "'anchorctl settings' shows the settings; it is safe to repeat the change"},
      {"/quotas", "'anchorctl quota list' shows the quotas; it is safe to repeat the change"},
      {"/transfer", "'anchorctl status' shows the leader; it is safe to repeat the transfer"},
      {"/",
       "the change may or may not be made; 'anchorctl member list' shows the members, and it is "
       "safe to repeat the change"},
  });
  const auto fits = [&](const Hint& hint) { return target.starts_with(hint.target); };
  const auto* const found = std::ranges::find_if(kHints, fits);
  return found == kHints.end() ? "" : found->text;
}

// Returns the failure for a write that may or may not have been applied.
Failure unknown_outcome(const HttpRequestOut& request, const std::string& cause) {
  return {ExitCode::kUnknown, "outcome unknown: " + cause, hint_for_unknown(request.target)};
}

// Returns a hint for a rejected request; empty if the error message is sufficient.
std::string hint_for(const ServerError& error, int status) {
  if (error.code == "change_in_progress") {
    return "'anchorctl member list' shows the change in progress; try again when it is complete";
  }
  if (error.code == "quorum_at_risk") {
    return "start the servers that are down first; --force makes the change anyway, and may stop "
           "all writes";
  }
  if (error.code == "no_space") {
    return "deletes still work; 'anchorctl cluster health' names the servers whose disks are "
           "nearly full, and 'anchorctl settings' shows the quota";
  }
  if (error.code == "quota_exceeded") return "'anchorctl quota list' shows your quotas";
  if (error.code == "already_exists")
    return "'anchorctl user set' changes a user, and 'anchorctl user token' adds a token";
  if (error.code == "insecure_peers")
    return "start these members if they are down; otherwise run them with TLS and without "
           "--tls-transition";
  if (error.code == "lock_held") return "--wait sets how long to wait for the lock";
  if (error.code == "not_ready") return "'anchorctl status' shows the state of each server";
  if (status == 410 || status == 429) return "'anchorctl settings' shows the limits";
  if (status == 413) return "a value has at most 1 MiB, a transaction 2 MiB";
  return "";
}

Verdict judge_unavailable(const ServerError& error, const std::string& cause) {
  if (error.code == "no_space") {
    return TryOn{.failure = {ExitCode::kFailed, cause, "use --endpoints to ask other servers"},
                 .pause = error.retry_after.value_or(kPauseBeforeRetry)};
  }
  const bool overloaded = error.code == "overloaded";
  return TryOn{
      .failure = {overloaded ? ExitCode::kFailed : ExitCode::kNoLeader, cause,
                  overloaded ? "send fewer requests at a time, or try later"
                             : "'anchorctl cluster health' says what is missing, and what to do",
                  overloaded},
      .pause = error.retry_after.value_or(kPauseBeforeRetry),
      .leader = error.leader};
}

Verdict judge_failure(const std::string& endpoint, const HttpRequestOut& request,
                      const HttpReplyIn& reply, const ServerError& error) {
  const std::string cause = endpoint + ": " + error.message;
  // Unless the reply states that the write was not applied, it may come from a proxy, and the
  // outcome is unknown.
  if (request.matters() && reply.status / 100 == 5 && error.outcome != "not_applied") {
    return TryOn{.failure = unknown_outcome(request, cause),
                 .pause = kPauseBeforeRetry,
                 .maybe_applied = true,
                 .leader = error.leader};
  }
  // Without an error code, the reply does not come from a server of anchor. Another endpoint may be
  // one.
  if (error.code.empty())
    return TryOn{.failure = unreachable(cause + "; the reply is not from a node of anchor")};
  switch (reply.status) {
    case 400:
      // Only the server can check the names and values of settings, so this is a usage error.
      if (request.target != "/settings") break;
      return Refused{{ExitCode::kUsage, cause, "'anchorctl settings' shows all settings"}, true};
    case 404:
      return Refused{{ExitCode::kNotFound, cause, hint_for_missing(request)}, true};
    case 409:
      // The lock is held on every endpoint, possibly by an earlier attempt of this request.
      if (error.code == "lock_held") {
        return Refused{{ExitCode::kConditionFailed, cause, hint_for(error, reply.status)}, true};
      }
      break;
    case 412:
      return Refused{{ExitCode::kConditionFailed, cause,
                      "'anchorctl get KEY -o json' shows the present value and revision"},
                     true};
    case 503:
    case 504:
      return judge_unavailable(error, cause);
    default:
      break;
  }
  // An invalid request fails at every attempt. Other causes, such as a full store or an expired
  // session, may not have applied to earlier attempts.
  return Refused{{ExitCode::kFailed, cause, hint_for(error, reply.status)},
                 reply.status == 400 || reply.status == 413};
}

// If libcurl has sent a write twice, the reply's "not applied" covers only the second attempt.
void doubt_first_attempt(const HttpRequestOut& request, Verdict& verdict) {
  if (auto* refused = std::get_if<Refused>(&verdict); refused && !refused->settles_earlier_tries) {
    refused->failure = unknown_outcome(request, refused->failure.cause);
  } else if (auto* try_on = std::get_if<TryOn>(&verdict); try_on && !try_on->maybe_applied) {
    try_on->failure = unknown_outcome(request, try_on->failure.cause);
    try_on->maybe_applied = true;
  }
}

}  // namespace

std::optional<Failure> denial_in(const std::string& endpoint, const HttpReplyIn& reply) {
  if (reply.status / 100 != 4) return std::nullopt;
  const ServerError error = parse_error(reply);
  Failure denial{.code = ExitCode::kDenied,
                 .cause = endpoint + ": " + error.message,
                 .server_code = error.code};
  if (error.code == "unauthenticated") {
    denial.hint = "give valid credentials with ANCHOR_TOKEN, --user, or --tls-cert and --tls-key";
  } else if (error.code == "forbidden") {
    denial.not_owner = error.kind == "not_owner";
    denial.hint =
        "'anchorctl auth status' shows your user and roles; root can change them with 'anchorctl "
        "user set' and 'anchorctl role set'";
  } else if (error.code == "too_many_attempts") {
    denial.hint = "wait a few seconds before the next password, or use a token";
  } else {
    return std::nullopt;
  }
  return denial;
}

std::string status_problem(const HttpReplyIn& reply) {
  const ServerError error = parse_error(reply);
  return error.code.empty() || reply.status == 404 ? "the reply is not from a node of anchor"
                                                   : error.message;
}

Failure unreachable(const std::string& cause, const std::string& tls_hint, bool unresolved) {
  if (!tls_hint.empty()) return {ExitCode::kUnreachable, cause, tls_hint};
  if (unresolved)
    return {ExitCode::kUnreachable, cause, "check the name, and this machine's name servers"};
  return {ExitCode::kUnreachable, cause,
          "is a node running there? Set its HTTP address with --endpoints or ANCHOR_ENDPOINTS"};
}

Verdict judge(const std::string& endpoint, const HttpRequestOut& request,
              std::expected<HttpReplyIn, NoReply> answer) {
  if (!answer) {
    const std::string cause = endpoint + ": " + answer.error().cause;
    if (request.matters() && answer.error().maybe_sent) {
      return TryOn{.failure = unknown_outcome(request, cause), .maybe_applied = true};
    }
    const std::string& tls_hint = answer.error().tls_hint;
    return TryOn{.failure = unreachable(cause, tls_hint, answer.error().unresolved),
                 .tls_hint = tls_hint};
  }
  if (answer->status / 100 == 2) return std::move(*answer);
  // A denial settles no earlier attempt, because the right may have been revoked since then.
  if (const auto denial = denial_in(endpoint, *answer)) {
    return Refused{request.matters() && answer->resent ? unknown_outcome(request, denial->cause)
                                                       : *denial};
  }
  const ServerError error = parse_error(*answer);
  Verdict verdict = judge_failure(endpoint, request, *answer, error);
  if (auto* refused = std::get_if<Refused>(&verdict)) refused->failure.server_code = error.code;
  if (request.matters() && answer->resent) doubt_first_attempt(request, verdict);
  return verdict;
}

std::expected<HttpReplyIn, Failure> reply_or_failure(Verdict verdict) {
  if (auto* refused = std::get_if<Refused>(&verdict)) {
    return std::unexpected(std::move(refused->failure));
  }
  if (auto* try_on = std::get_if<TryOn>(&verdict)) {
    return std::unexpected(std::move(try_on->failure));
  }
  return std::get<HttpReplyIn>(std::move(verdict));
}

}  // namespace anchor::cli
