#pragma once

#include <expected>
#include <optional>
#include <string>
#include <variant>

#include "cli/http/http_exchange.h"
#include "cli/process/failure.h"

namespace anchor::cli {

// The pause before a retry if the reply does not state one.
inline constexpr Duration kPauseBeforeRetry = 200ms;

// The final answer to a request that did not succeed.
struct Refused {
  Failure failure;
  // Whether the answer also proves that earlier attempts without a reply were not applied, and will
  // not be.
  bool settles_earlier_tries = false;
};

// The request should be sent to another endpoint, or again to this one later.
struct TryOn {
  Failure failure;
  // The time to wait before asking this endpoint again; nullopt if no node answered there.
  std::optional<Duration> pause{};
  // Whether the write may have been applied, or may still be.
  bool maybe_applied = false;
  // The endpoint of the leader; empty if the node does not know it.
  std::string leader{};
  std::string tls_hint{};  // see NoReply
};

using Verdict = std::variant<HttpReplyIn, Refused, TryOn>;

// Interprets an endpoint's reply to a request, or the lack of one.
Verdict judge(const std::string& endpoint, const HttpRequestOut& request,
              std::expected<HttpReplyIn, NoReply> answer);

// Returns the reply or, if the request is not sent again, the failure to report.
std::expected<HttpReplyIn, Failure> reply_or_failure(Verdict verdict);

// Returns the failure for when no node was reached. The parameters are as in NoReply.
Failure unreachable(const std::string& cause, const std::string& tls_hint = "",
                    bool unresolved = false);

// Returns the failure if the reply refuses the credentials, or reports a missing right.
std::optional<Failure> denial_in(const std::string& endpoint, const HttpReplyIn& reply);

// Returns why a reply to GET /status has no status.
std::string status_problem(const HttpReplyIn& reply);

}  // namespace anchor::cli
