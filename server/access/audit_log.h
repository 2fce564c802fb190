#pragma once

#include <set>
#include <string>
#include <string_view>

#include "server/process/server_log.h"
#include "server/requests/api_errors.h"
#include "server/requests/responder.h"

namespace anchor::server {

// The description of an administrative request.
struct AuditText {
  std::string for_log;
  std::string for_events;  // names no key, since users without rights to keys may read events
};

// Logs who has logged in, was refused, or administers the cluster. Each kind of line has its own
// rate limit, so that a flood of refusals cannot hide an administrator's request.
class AuditLog {
 public:
  struct Who {
    std::uint64_t connection = 0;
    std::string_view user{};  // empty if unknown
  };

  // Both must outlive this object.
  AuditLog(Log& log, const Responder& http) : log_(log), http_(http) {}

  // Call when credentials were accepted. Logs a credential once in five minutes.
  void authenticated(const Who& who, std::uint64_t credential, std::string_view kind);
  // `without_keys` is the error's message for the events, if it names keys.
  void refused(const Who& who, const ApiError& error, const std::string& without_keys = "");
  // `by_any_user`: the request needs no right.
  void administers(const Who& who, const AuditText& what, bool by_any_user);
  // Logs that clients have reached a limit, without being refused. `connection` may be zero.
  void limit_reached(const std::string& text, std::uint64_t connection = 0);
  // Logs how many lines were left out. Call in each turn of the loop.
  void turn(Instant now);

 private:
  struct Subject {
    std::string_view event;
    LogLimit limit;
  };

  Fields fields_of(const Subject& subject, const Who& who) const;

  Log& log_;
  const Responder& http_;
  Instant now_{};
  Subject logins_{"login", {10, 10s}};
  Subject refusals_{"access_refused", {10, 10s}};
  Subject lockouts_{"access_refused", {1, 10s}};  // by the limit on guessing passwords
  Subject requests_{"admin_request", {100, 10s}};
  Subject own_requests_{"admin_request", {100, 10s}};
  Subject limits_{"limit_reached", {1, 10s}};
  // The credentials that were used since `period_began_`.
  std::set<std::uint64_t> logged_in_;
  Instant period_began_{};
};

}  // namespace anchor::server
