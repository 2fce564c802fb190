#include "server/access/authenticator.h"

#include "core/base/text.h"
#include "io/loop/loop_handles.h"
#include "io/tls/secrets.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

// Maximum time for which an admission is reused. Certificates and remembered passwords expire
// without a change of the rights, and the audit log must see which credentials are in use.
constexpr Duration kAdmissionLifetime = 1s;

}  // namespace

void Authenticator::turn(Instant now) {
  std::optional<std::uint64_t> version;
  if (node_ != nullptr && node_->rights_known()) version = node_->access().version();
  if (version == rights_version_ && now - expired_at_ < kAdmissionLifetime) return;
  rights_version_ = version;
  expired_at_ = now;
  handlers_.expire_admissions();
}

void Authenticator::decide(Attempt attempt) {
  if (http_.peer_of(attempt.connection) == nullptr) return;
  const Verdict verdict = judge(attempt);
  if (const auto* error = std::get_if<ApiError>(&verdict)) {
    audit_.refused({attempt.connection, attempt.user}, *error);
    handlers_.admit(attempt.connection, std::unexpected(*error));
  } else if (const auto* caller = std::get_if<Caller>(&verdict)) {
    handlers_.admit(attempt.connection, *caller);
  }
}

Authenticator::Verdict Authenticator::judge(Attempt& attempt) {
  const Needs needs = attempt.needs;
  if (client_auth_ == ClientAuth::kRequire && certificate_of(attempt.connection) == nullptr) {
    return unauthenticated("this server requires a valid client certificate");
  }
  // A server that is not in a cluster has neither users nor data.
  if (node_ == nullptr || needs == Needs::kAnyone) return Caller();
  if (!node_->rights_known()) return rights_unknown();

  attempt.strict = node_->access().enabled() || needs == Needs::kRootEvenIfOff;
  Verdict verdict = identify(attempt);
  if (!attempt.strict && std::holds_alternative<ApiError>(verdict)) return kUnrecognisedCaller;
  const auto* caller = std::get_if<Caller>(&verdict);
  if (caller == nullptr || right_for(needs) == kv::Right::kUser) return verdict;
  const auto denied = node_->access().check(*caller, right_for(needs));
  if (!denied) return verdict;
  if (catches_up(attempt)) return Wait();
  return access_denied(*denied);
}

// --- Credentials --------------------------------------------------------------------------------

Authenticator::Verdict Authenticator::identify(Attempt& attempt) {
  const auto& header = attempt.authorization;
  if (!header) return unauthenticated(header.error().message);
  if (!*header) return by_certificate(attempt);
  const Result<Credentials> credentials = parse_authorization(**header);
  if (!credentials) return unauthenticated(credentials.error().message);
  if (const auto* given = std::get_if<UserPassword>(&*credentials))
    return by_password(*given, attempt);
  const std::string_view token = std::get<BearerToken>(*credentials).token;
  auto caller = node_->access().find_token(io::sha256(token));
  if (const auto login = LoginToken::parse(token); login && !caller) {
    caller = node_->store().logins().find(login->number, io::sha256(login->secret), unix_seconds());
  }
  if (!caller) return reject("the token is unknown or was revoked", attempt);
  return accept(*caller, "token", attempt);
}

Authenticator::Verdict Authenticator::by_certificate(Attempt& attempt) {
  if (const io::Certificate* certificate = certificate_of(attempt.connection)) {
    const kv::User* user = node_->access().find_user(certificate->common_name);
    if (user != nullptr) return accept({user->id, user->id.value()}, "certificate", attempt);
    return reject(
        "the certificate's common name " + in_quotes(certificate->common_name) + " is not a user",
        attempt);
  }
  if (!attempt.strict) return Caller();
  if (catches_up(attempt)) return Wait();
  if (http_.peer_of(attempt.connection)->certificate)
    return unauthenticated(
        "the certificate has expired, or is a server's, which never stands for a user");
  return unauthenticated(
      client_auth_ == ClientAuth::kNone
          ? "this request needs a token, or a user and password; this server does not ask for "
            "client certificates (--tls-client-auth)"
          : "this request needs a token, a user and password, or a client certificate");
}

// Connections and resumed TLS sessions can outlast a certificate.
const io::Certificate* Authenticator::certificate_of(std::uint64_t connection) const {
  const std::optional<io::Certificate>& certificate = http_.peer_of(connection)->certificate;
  if (!certificate || certificate->server_id) return nullptr;
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  return now <= certificate->expires ? &*certificate : nullptr;
}

Authenticator::Verdict Authenticator::by_password(const UserPassword& given, Attempt& attempt) {
  const kv::User* user = node_->access().find_user(given.user);
  if (user != nullptr) attempt.user = user->name;
  if (attempt.verified) {
    if (!*attempt.verified) return passwords_busy();
    if (**attempt.verified == Caller()) return reject("the user or the password is wrong", attempt);
    return accept(**attempt.verified, "password", attempt);
  }
  const bool has_password = user != nullptr && user->password;
  // The header may be meant for a proxy in front of a cluster without access control.
  if (!has_password && !attempt.strict) return kUnrecognisedCaller;
  const kv::Credential stored = has_password ? *user->password : kv::Credential();
  const Caller caller = has_password ? Caller{user->id, stored.number} : Caller();

  // The limit applies to correct passwords too. Otherwise its answer would tell them from wrong
  // ones.
  const std::string& address = http_.peer_of(attempt.connection)->address;
  const Instant now = boottime_now();
  const Duration wait = attempt.counted ? Duration() : guesses_.wait_for(address, now);
  if (wait > Duration()) return too_many_attempts(io::ceil_ms(wait));
  const std::optional<bool> correct = passwords_.recall(given, stored, now);
  if (correct == true) return accept(caller, "password", attempt);
  // A client learns from the delay alone that its guess is wrong, so that is counted now.
  if (correct == false && !std::exchange(attempt.counted, true))
    guesses_.count_failure(address, now);
  if (catches_up(attempt)) return Wait();
  return verify(given, caller, stored, attempt);
}

Authenticator::Verdict Authenticator::verify(const UserPassword& given, const Caller& caller,
                                             const kv::Credential& stored, Attempt attempt) {
  const std::string address = http_.peer_of(attempt.connection)->address;
  // A pool of connections with one outdated password makes only one guess.
  attempt.counted |= passwords_.is_verifying(given, stored);
  const auto done = [=, this](const Result<bool>& correct) mutable {
    if (correct == true) passwords_.remember(given, stored, boottime_now());
    if (correct == false && !attempt.counted) guesses_.count_failure(address, boottime_now());
    attempt.verified =
        correct ? Result<Caller>(*correct ? caller : Caller()) : std::unexpected(correct.error());
    decide(attempt);
  };
  if (passwords_.verify(given, stored, done)) return Wait();
  return passwords_busy();
}

Authenticator::Verdict Authenticator::accept(const Caller& caller, std::string_view kind,
                                             Attempt& attempt) {
  const kv::User* user = node_->access().user_of(caller);
  // The credential may have been revoked since it was verified.
  if (user == nullptr) return access_denied(kv::Denied());
  attempt.user = user->name;
  audit_.authenticated({attempt.connection, user->name}, caller.credential, kind);
  return caller;
}

Authenticator::Verdict Authenticator::reject(const std::string& why, Attempt& attempt) {
  if (catches_up(attempt)) return Wait();
  return attempt.caught_up == true ? unauthenticated(why) : credentials_unconfirmed(why);
}

// --- Waiting ------------------------------------------------------------------------------------

bool Authenticator::catches_up(Attempt& attempt) {
  if (!attempt.strict || attempt.caught_up.has_value()) return false;
  attempt.caught_up = false;
  if (!node_->leader()) return false;
  awaiting_next_read_.push_back(attempt);
  begin_catching_up();
  return true;
}

void Authenticator::begin_catching_up() {
  if (!catching_up_.empty() || awaiting_next_read_.empty()) return;
  catching_up_.swap(awaiting_next_read_);
  node_->catch_up([this](bool caught_up) {
    for (Attempt& attempt : std::exchange(catching_up_, {})) {
      attempt.caught_up = caught_up;
      decide(attempt);
    }
    begin_catching_up();
  });
}

}  // namespace anchor::server
