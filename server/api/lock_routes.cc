#include "server/api/lock_routes.h"

#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "core/base/text.h"
#include "core/replica/locks/locks.h"
#include "io/http/percent_encoding.h"
#include "io/text/json_bytes.h"
#include "server/api/answer_parts.h"
#include "server/api/lease_routes.h"

namespace anchor::server {
namespace {

// Each waiting client keeps a connection open.
constexpr Duration kWaitMost = std::chrono::hours(1);

std::expected<std::string, ApiError> parse_lock_text(const io::HttpRequest& request) {
  const auto header = TRY(single_header(request, "Anchor-Lock-Text"));
  auto text = io::percent_decoded(header.value_or(""));
  if (text && text->size() <= Locks::kTextBytes) return *std::move(text);
  return std::unexpected(
      bad_request("Anchor-Lock-Text must be percent-encoded, and stand for at most " +
                  std::to_string(Locks::kTextBytes) + " bytes"));
}

std::expected<AcquireLock, ApiError> parse_acquire(std::string name, const io::HttpRequest& request,
                                                   const HttpTarget& target) {
  AcquireLock acquire{.name = std::move(name)};
  acquire.text = TRY(parse_lock_text(request));
  for (const QueryParameter& parameter : target.parameters) {
    if (parameter.name == "ttl") {
      const auto ttl = parse_ttl(parameter.value);
      if (!ttl) return std::unexpected(bad_parameter("ttl: " + ttl.error().message));
      acquire.ttl = *ttl;
    } else if (parameter.name == "wait") {
      const auto wait = parse_duration(parameter.value, Duration(), kWaitMost);
      if (!wait) return std::unexpected(bad_parameter("wait: " + wait.error().message));
      acquire.wait = *wait;
    } else {
      return std::unexpected(unknown_parameter(parameter, "POST of a lock"));
    }
  }
  if (acquire.ttl != Duration()) return acquire;
  return std::unexpected(
      bad_parameter("ttl is missing: give the time after which the lock expires if its lease is "
                    "not renewed, such as ?ttl=10s"));
}

std::expected<ReleaseLock, ApiError> parse_release(std::string name, const HttpTarget& target) {
  std::optional<std::uint64_t> token;
  for (const QueryParameter& parameter : target.parameters) {
    if (parameter.name != "token")
      return std::unexpected(unknown_parameter(parameter, "DELETE of a lock"));
    const auto number = parse_number(parameter.value, 1, io::kLastNumber);
    if (!number) {
      return std::unexpected(bad_parameter("token must be a lock's token, " + number_from(1)));
    }
    token = *number;
  }
  if (!token) {
    return std::unexpected(bad_parameter("token is missing: give the token of the lock, ?token="));
  }
  return ReleaseLock{std::move(name), kv::Revision(*token)};
}

struct LockRenderer {
  ErrorStyle style;

  io::HttpResponse operator()(const LockAcquired& lock) const {
    return json_answer({{"token", lock.token.value()}, {"lease", lock.lease.value()}});
  }
  io::HttpResponse operator()(const LockReleased&) const {
    return json_answer({{"released", true}});
  }
  io::HttpResponse operator()(const LockBusy&) const { return render_error(lock_held(), style); }
  io::HttpResponse operator()(const LockNotHeld&) const {
    return render_error(lock_not_held(), style);
  }
};

}  // namespace

std::expected<ReplicaRequest, ApiError> parse_lock_request(const io::HttpRequest& request,
                                                           const HttpTarget& target) {
  auto name = io::percent_decoded(target.path.substr(std::string_view("/lock/").size()));
  if (!name) return std::unexpected(bad_key("the lock's name has a bad percent-encoding"));
  if (name->empty() || name->size() > Locks::kNameBytes) {
    return std::unexpected(bad_key("a lock's name has from 1 to 4000 bytes"));
  }
  ReplicaRequest parsed;
  parsed.answer = {.writes = true, .error_style = ErrorStyle::kJson};
  if (request.method == io::HttpMethod::kPost) {
    parsed.body = TRY(parse_acquire(*std::move(name), request, target));
  } else {
    parsed.body = TRY(parse_release(*std::move(name), target));
  }
  return parsed;
}

io::HttpResponse render(const LockAnswer& answer, const AnswerOptions& options) {
  return std::visit(LockRenderer{options.error_style}, answer);
}

}  // namespace anchor::server
