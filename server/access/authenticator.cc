#include "server/access/authenticator.h"

#include "core/base/text.h"
#include "io/loop/loop_handles.h"
#include "io/tls/secrets.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

// Maximum time for which an admission is reused. Certificates and logins expire
// without a change of the rights, and the audit log must see which credentials are in use.
constexpr Duration kAdmissionLifetime = 1s;

constexpr const char* kWrongPassword = "the user or the password is wrong";

}  // namespace

void Authenticator::turn(Instant now) {
  if (now >= next_upkeep_) {
    next_upkeep_ = now + 1s;
    renew_held_logins();
    passwords_.drop_needless();
  }
  std::optional<std::uint64_t> version;
  if (node_ != nullptr && node_->rights_known()) version = node_->access().version();
  if (version == rights_version_ && now - expired_at_ < kAdmissionLifetime) return;
  if (version && version != rights_version_) passwords_.known().follow(node_->access());
  rights_version_ = version;
  expired_at_ = now;
  handlers_.expire_admissions();
}

void Authenticator::decide(Attempt attempt) {
  if (http_.peer_of(attempt.connection) == nullptr) return;
  const Verdict verdict = judge(attempt);
  if (const auto* error = std::get_if<ApiError>(&verdict)) {
    const bool only_asks = attempt.needs == Needs::kUserOrAsking && attempt.authorization &&
                           !*attempt.authorization && certificate_of(attempt.connection) == nullptr;
    if (!only_asks) audit_.refused({attempt.connection, attempt.user}, *error);
    handlers_.admit(attempt.connection, std::unexpected(*error));
  } else if (const auto* caller = std::get_if<Caller>(&verdict)) {
    handlers_.admit(attempt.connection, *caller);
  }
}

Authenticator::Verdict Authenticator::judge(Attempt& attempt) {
  const Needs needs = attempt.needs;
  const bool required =
      (client_auth_ == ClientAuth::kRequire || client_auth_ == ClientAuth::kVerify) &&
      !http_.peer_of(attempt.connection)->entrance.never_tls;
  if (required && certificate_of(attempt.connection) == nullptr) {
    return certificate_required(why_no_certificate(attempt.connection));
  }
  // A server that is not in a cluster has neither users nor data.
  if ((node_ == nullptr && !withholds_rights_) || needs == Needs::kAnyone) return Caller();
  if (node_ == nullptr || !node_->rights_known()) return rights_unknown();

  // Credentials then only add the series that need the `monitor` permission.
  const bool open = needs == Needs::kMonitorUnlessEtcd && node_->settings().follows_etcd();
  attempt.strict = (node_->access().enabled() && !open) || needs == Needs::kRootEvenIfOff ||
                   needs == Needs::kUserEvenIfOff;
  if (needs == Needs::kLogin && !attempt.strict) return judge_early_login(attempt);
  Verdict verdict = identify(attempt);
  if (!attempt.strict && std::holds_alternative<ApiError>(verdict)) return kUnrecognisedCaller;
  const auto* caller = std::get_if<Caller>(&verdict);
  if (caller == nullptr || open || right_for(needs) == kv::Right::kUser) return verdict;
  const auto denied = node_->access().check(*caller, right_for(needs));
  if (!denied) return verdict;
  if (catches_up(attempt)) return Wait();
  return access_denied(*denied);
}

// Go's client 3.4 never sends a token unless its first login succeeds. So a correct password gets
// one even before access control is switched on, and a login fails for the time being if this
// server cannot tell. But for etcd's scripts, a successful login means that access control is on.
Authenticator::Verdict Authenticator::judge_early_login(Attempt& attempt) {
  if (!node_->settings().follows_etcd()) {
    Verdict verdict = identify(attempt);
    const auto* error = std::get_if<ApiError>(&verdict);
    const auto* caller = std::get_if<Caller>(&verdict);
    if (error != nullptr && (error->status == 429 || error->code == "overloaded")) return verdict;
    if (caller != nullptr && *caller != kUnrecognisedCaller) return verdict;
    if (std::holds_alternative<Wait>(verdict)) return verdict;
  }
  if (catches_up(attempt)) return Wait();
  // During an outage, a client with a needless password must get on to its serializable reads.
  if (attempt.caught_up == true || node_->no_leader()) return kUnrecognisedCaller;
  return credentials_unconfirmed("access control seems to be off");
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
  return by_token(std::get<BearerToken>(*credentials).token, attempt);
}

Authenticator::Verdict Authenticator::by_token(std::string_view token, Attempt& attempt) {
  auto caller = node_->access().find_token(io::sha256(token));
  if (const auto login = LoginToken::parse(token); login && !caller) {
    const HeldLogin held{login->number, io::sha256(login->secret)};
    const std::uint64_t now = node_->clock().cluster_time().now_s;
    caller = node_->store().logins().find(held.number, held.hash, now);
    if (caller && login_times_.renews_idle()) held_logins_[attempt.connection] = held;
    if (caller) renew_if_due(held, *caller, now);
  }
  if (!caller) return reject("the token is unknown or was revoked", attempt);
  return accept(*caller, "token", attempt);
}

void Authenticator::renew_if_due(const HeldLogin& login, const Caller& caller, std::uint64_t now) {
  const kv::Store& store = node_->store();
  const std::uint64_t end = login_times_.end(now);
  if (!login_times_.is_due(store.logins().expires_s(login.number), now) ||
      node_->access().user_of(caller) == nullptr || !renewing_.insert(login.number).second) {
    return;
  }
  node_->submit(kv::Command(kv::LogIn{login.hash, now, end, login.number}), caller,
                [this, number = login.number](const Outcome&) { renewing_.erase(number); });
}

void Authenticator::renew_held_logins() {
  std::erase_if(held_logins_,
                [this](const auto& each) { return http_.peer_of(each.first) == nullptr; });
  if (held_logins_.empty()) return;
  const std::uint64_t now = node_->clock().cluster_time().now_s;
  for (const auto& [connection, login] : held_logins_) {
    const auto caller = node_->store().logins().find(login.number, login.hash, now);
    if (caller) renew_if_due(login, *caller, now);
  }
}

Authenticator::Verdict Authenticator::by_certificate(Attempt& attempt) {
  const bool names_users = client_auth_ != ClientAuth::kVerify;
  const io::Certificate* certificate = certificate_of(attempt.connection);
  if (certificate != nullptr && names_users) {
    const kv::User* user = node_->access().find_user(certificate->common_name);
    if (user != nullptr) return accept({user->id, user->id.value()}, "certificate", attempt);
    return reject(
        "the certificate's common name " + in_quotes(certificate->common_name) + " is not a user",
        attempt);
  }
  if (!attempt.strict) return Caller();
  if (catches_up(attempt)) return Wait();
  if (!names_users) return unauthenticated("this request needs a token, or a user and password");
  if (http_.peer_of(attempt.connection)->certificate) {
    return unauthenticated(why_no_certificate(attempt.connection));
  }
  return unauthenticated(
      client_auth_ == ClientAuth::kNone
          ? "this request needs a token, or a user and password; this server does not ask for "
            "client certificates (--tls-client-auth)"
          : "this request needs a token, a user and password, or a client certificate");
}

std::string Authenticator::why_no_certificate(std::uint64_t connection) const {
  const std::optional<io::Certificate>& certificate = http_.peer_of(connection)->certificate;
  if (!certificate) return "the client has presented no certificate";
  if (!certificate->server_id) return "the certificate has expired";
  return "the certificate is a server's, which never stands for a user; 'anchorctl cert client' "
         "creates one for clients";
}

// A connection can outlast its certificate by a moment.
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
    if (**attempt.verified == Caller()) return reject(kWrongPassword, attempt);
    return accept(**attempt.verified, "password", attempt);
  }
  const bool has_password = user != nullptr && user->password;
  // The header may be meant for a proxy in front of a cluster without access control.
  if (!has_password && !attempt.strict) return kUnrecognisedCaller;
  const kv::Credential stored = has_password ? *user->password : kv::Credential();
  const Caller caller = has_password ? Caller{user->id, stored.number} : Caller();

  // The limit applies to correct passwords too. Otherwise its answer would tell them from wrong
  // ones.
  const Guess guess =
      passwords_.guess_of(http_.peer_of(attempt.connection)->address, given, stored);
  const Instant now = boottime_now();
  const Duration wait = attempt.counted ? Duration() : guesses_.wait_for(guess, now);
  if (wait > Duration()) return too_many_attempts(io::ceil_ms(wait));
  const std::optional<bool> correct = passwords_.known().recall(given.password, stored);
  if (correct == true) return accept(caller, "password", attempt);
  if (!attempt.counted && guesses_.has_failed(guess)) return reject(kWrongPassword, attempt);
  // A client learns from the delay alone that its guess is wrong, so that is counted now. After
  // catching up, the same password may be a guess at a newer one, and correct.
  if (correct == false) {
    attempt.counted = true;
    guesses_.count_failure(guess, now);
  }
  if (catches_up(attempt)) return Wait();
  return verify(guess, given.password, caller, stored, attempt);
}

Authenticator::Verdict Authenticator::verify(const Guess& guess, const std::string& password,
                                             const Caller& caller, const kv::Credential& stored,
                                             Attempt attempt) {
  // About five seconds of work.
  constexpr std::size_t kLongQueue = 64;
  if (passwords_.queued() >= kLongQueue) {
    audit_.limit_reached("logins are delayed: " + std::to_string(passwords_.queued()) +
                         " passwords wait to be verified, one at a time");
  }
  const auto needs_result = [=, this, connection = attempt.connection, counted = attempt.counted] {
    return http_.peer_of(connection) != nullptr &&
           (counted || guesses_.wait_for(guess, boottime_now()) == Duration()) &&
           passwords_.known().recall(password, stored) != true;
  };
  const auto done = [this, guess, caller, attempt = std::move(attempt)](
                        const std::optional<Result<bool>>& correct) mutable {
    if (correct && *correct == false) guesses_.count_failure(guess, boottime_now());
    if (correct && !*correct) attempt.verified = std::unexpected(correct->error());
    if (correct && *correct) attempt.verified = **correct ? caller : Caller();
    decide(attempt);
  };
  if (passwords_.verify(guess, password, stored, {needs_result, done})) return Wait();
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
  if (!attempt.strict && attempt.needs != Needs::kLogin) return false;
  if (attempt.caught_up.has_value()) return false;
  attempt.caught_up = false;
  // An early login also waits for an election, because Go's client takes the answer as final.
  if (attempt.strict ? !node_->leader() : node_->no_leader().has_value()) return false;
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
