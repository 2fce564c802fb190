#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/caller.h"
#include "server/access/admission.h"
#include "server/access/audit_log.h"
#include "server/access/login_times.h"
#include "server/access/passwords.h"
#include "server/node/node.h"
#include "server/options/options.h"
#include "server/requests/responder.h"

namespace anchor::server {

// A client whose credentials this server does not know, while access control seems to be off. It
// has no more rights than an anonymous one. If it is refused, this server was behind, so the client
// is told to try again.
inline constexpr Caller kUnrecognisedCaller{.credential = 1};

// Finds out who has sent a request, and checks the right that its route needs. Rights on keys,
// sessions and leases are checked later, by the replica.
//
// This server's users may be older than the client's credentials. So before it refuses a request,
// the server catches up with the leader and looks again. Meanwhile, and while a password is
// verified, the request stays in its connection, which keeps the order of pipelined requests.
class Authenticator {
 public:
  struct Handlers {
    // Continues with the request that waits in this connection.
    std::function<void(std::uint64_t connection, Admission&&)> admit;
    // Makes each connection authenticate its next request again.
    std::function<void()> expire_admissions;
  };

  // All references but `options` must outlive this object.
  Authenticator(const Responder& http, Passwords& passwords, AuditLog& audit,
                const Options& options, Handlers handlers)
      : http_(http),
        passwords_(passwords),
        audit_(audit),
        client_auth_(options.tls.client_auth),
        login_times_(options.etcd_limits),
        handlers_(std::move(handlers)) {}

  void set_node(Node& node) {
    node_ = &node;
    handlers_.expire_admissions();
  }
  // Until then, refuses requests that need a right, instead of admitting all.
  void withhold_rights() { withholds_rights_ = true; }
  // Passes the result to Handlers::admit, during this call or later.
  void authenticate(AdmissionRequest&& request) { decide({std::move(request)}); }
  // Expires the admissions that connections reuse, if they may be outdated. Call after each step,
  // before its answers are sent.
  void turn(Instant now);

 private:
  // The request must wait, and is then judged again.
  struct Wait {};
  using Verdict = std::variant<Wait, Caller, ApiError>;

  struct HeldLogin {
    std::uint64_t number = 0;
    std::string hash;
  };

  // A request, and what was found out about it while it waited.
  struct Attempt : AdmissionRequest {
    // Whether a request without valid credentials is refused.
    bool strict = false;
    // Whether this server has caught up since the request arrived; nullopt if it has not tried.
    std::optional<bool> caught_up{};
    // Whether the password has been counted as a wrong one.
    bool counted = false;
    // The result of verifying the password: anonymous if it is wrong.
    std::optional<Result<Caller>> verified{};
    // For the audit log. Only existing users are named, since the name may be a mistyped password.
    std::string user{};
  };

  void decide(Attempt attempt);
  Verdict judge(Attempt& attempt);
  // Judges etcd's Authenticate while access control seems to be off. The client gets a token if the
  // result is a user, and is told that access control is off if it is kUnrecognisedCaller.
  Verdict judge_early_login(Attempt& attempt);
  Verdict identify(Attempt& attempt);
  Verdict by_certificate(Attempt& attempt);
  Verdict by_password(const UserPassword& given, Attempt& attempt);
  Verdict verify(const Guess& guess, const std::string& password, const Caller& caller,
                 const kv::Credential& stored, Attempt attempt);
  Verdict by_token(std::string_view token, Attempt& attempt);
  void renew_if_due(const HeldLogin& login, const Caller& caller, std::uint64_t now);
  // A client that only keeps its streams open uses its login too.
  void renew_held_logins();
  Verdict accept(const Caller& caller, std::string_view kind, Attempt& attempt);
  Verdict reject(const std::string& why, Attempt& attempt);
  // Returns the connection's client certificate; null if it has none that may stand for a user now.
  const io::Certificate* certificate_of(std::uint64_t connection) const;
  // Requires: certificate_of() returns null.
  std::string why_no_certificate(std::uint64_t connection) const;

  // Returns whether the request now waits for this server to catch up.
  bool catches_up(Attempt& attempt);
  void begin_catching_up();

  const Responder& http_;
  Passwords& passwords_;
  AuditLog& audit_;
  const ClientAuth client_auth_;
  const LoginTimes login_times_;
  const Handlers handlers_;
  Node* node_ = nullptr;
  bool withholds_rights_ = false;
  GuessLimit guesses_;
  std::map<std::uint64_t, HeldLogin> held_logins_;  // the last one of each connection
  Instant next_upkeep_{};
  std::set<std::uint64_t> renewing_;  // the numbers of logins
  // One read serves all requests that arrived before it, so strangers cannot overload the replica.
  std::vector<Attempt> catching_up_;
  std::vector<Attempt> awaiting_next_read_;
  // When admissions last expired, and the version of the rights then; nullopt if they were unknown.
  Instant expired_at_{};
  std::optional<std::uint64_t> rights_version_;
};

}  // namespace anchor::server
