#include "server/access/audit_log.h"

namespace anchor::server {

void AuditLog::authenticated(const Who& who, std::uint64_t credential, std::string_view kind) {
  if (!logged_in_.insert(credential).second || !logins_.limit.admits(now_)) return;
  log_.info(std::string(who.user) + " logged in with a " + std::string(kind),
            fields_of(logins_, who).add("credential", credential));
}

void AuditLog::refused(const Who& who, const ApiError& error, const std::string& without_keys) {
  Subject& subject = error.status == 429 ? lockouts_ : refusals_;
  if (!subject.limit.admits(now_)) return;
  const std::string start = "refused a request: ";
  Fields fields = fields_of(subject, who).add("code", error.code);
  if (!without_keys.empty()) fields.set_event_message(start + without_keys);
  log_.warn(start + error.message, fields);
}

void AuditLog::administers(const Who& who, const AuditText& what, bool by_any_user) {
  Subject& subject = by_any_user ? own_requests_ : requests_;
  if (!subject.limit.admits(now_)) return;
  const std::string start =
      std::string(who.user.empty() ? "an anonymous client" : who.user) + " requests ";
  log_.info(start + what.for_log,
            fields_of(subject, who).set_event_message(start + what.for_events));
}

void AuditLog::limit_reached(const std::string& text, std::uint64_t connection) {
  if (limits_.limit.admits(now_)) log_.warn(text, fields_of(limits_, {connection}));
}

void AuditLog::turn(Instant now) {
  now_ = now;
  if (now - period_began_ >= std::chrono::minutes(5)) {
    period_began_ = now;
    logged_in_.clear();
  }
  for (Subject* subject : {&logins_, &refusals_, &lockouts_, &requests_, &own_requests_}) {
    const std::uint64_t count = subject->limit.take_left_out(now);
    if (count > 0)
      log_.warn("left out audit lines beyond the limit",
                fields_of(*subject, {}).add("count", count));
  }
}

Fields AuditLog::fields_of(const Subject& subject, const Who& who) const {
  Fields fields;
  fields.add("event", subject.event);
  if (!who.user.empty()) fields.add("user", who.user);
  if (const io::HttpPeer* peer = http_.peer_of(who.connection)) fields.add("client", peer->address);
  return fields;
}

}  // namespace anchor::server
