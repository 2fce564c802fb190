#include "io/tls/tls_engine.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <ranges>
#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "io/net/system_authorities.h"
#include "io/tls/certificate_chains.h"
#include "io/tls/openssl_support.h"

namespace anchor::io {
namespace {

// Keys and signatures need the strength of 112 bits.
constexpr int kSecurityLevel = 2;

// Returns why a connection has failed, and clears OpenSSL's errors.
std::string protocol_problem(SSL_CTX* context) {
  const bool has_tls12 = SSL_CTX_get_min_proto_version(context) == TLS1_2_VERSION;
  const bool has_tls13 = SSL_CTX_get_max_proto_version(context) == TLS1_3_VERSION;
  const std::string versions = !has_tls12 ? "1.3" : has_tls13 ? "1.2 or 1.3" : "1.2";
  const int code = ERR_GET_REASON(ERR_peek_error());
  std::string reason = openssl::take_error();
  switch (code) {
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
      return "unsupported protocol version: TLS " + versions + " is required";
    case SSL_R_NO_SHARED_CIPHER:
      return "no shared cipher: one of this server's cipher suites is required, and it must fit "
             "the "
             "key of its certificate; by default, these are ECDHE with AES-GCM or ChaCha20";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "no certificate was presented: this port requires a server certificate";
    case SSL_R_WRONG_VERSION_NUMBER:
      return "the other side sent data that is not TLS";
    default:
      return code > SSL_AD_REASON_OFFSET && code < SSL_AD_REASON_OFFSET + 256
                 ? "the other side refused the connection: " + reason
                 : reason;
  }
}

Result<void> use_certificate(SSL_CTX* context, const CertifiedKey& own) {
  if (own.certificate.text.empty()) return {};
  const auto chain = TRY(openssl::parse_certificates(own.certificate));
  const auto key = TRY(openssl::parse_key(own.key));
  if (EVP_PKEY_eq(X509_get0_pubkey(chain.front().get()), key.get()) != 1) {
    return failure(own.key.path + " is not the key of " +
                   (chain.size() > 1 ? "the first certificate in " : "") + own.certificate.path);
  }
  bool used = SSL_CTX_use_cert_and_key(context, chain.front().get(), key.get(), nullptr, 1) == 1;
  for (std::size_t i = 1; used && i < chain.size(); ++i) {
    used = SSL_CTX_add1_chain_cert(context, chain[i].get()) == 1;
  }
  if (used) return {};
  return failure("cannot use " + own.certificate.path + ": " + openssl::take_error());
}

template <bool kOfCaller>
int verify_as_etcd(int valid, X509_STORE_CTX* check) {
  return valid == 1 || openssl::excuse_as_etcd(check, kOfCaller) ? 1 : 0;
}

// A resumed session has the certificate of its first handshake, so it must end before that does.
int limit_session(SSL* /*ssl*/, SSL_SESSION* session) {
  if (const X509* presented = SSL_SESSION_get0_peer(session)) {
    const auto end = openssl::summary_of(*presented).expires - kCertificateMargin;
#if OPENSSL_VERSION_PREREQ(3, 3)
    const long began = SSL_SESSION_get_time_ex(session);
#else
    const long began = SSL_SESSION_get_time(session);
#endif
    const long left = end.time_since_epoch().count() - began;
    SSL_SESSION_set_timeout(session, std::clamp(left, 0L, SSL_SESSION_get_timeout(session)));
  }
  return 0;  // no reference to the session is kept
}

// A resumed session has no verified chain, so the session keeps the ids of its first handshake.
// Returns 1 on success.
int store_revocation_ids(SSL_SESSION* session, const std::vector<std::string>& ids) {
  std::string text;
  for (const std::string& id : ids) text.append(text.empty() ? "" : " ").append(id);
  return SSL_SESSION_set1_ticket_appdata(session, text.data(), text.size());
}

std::vector<std::string> stored_revocation_ids(SSL_SESSION* session) {
  void* data = nullptr;
  std::size_t size = 0;
  SSL_SESSION_get0_ticket_appdata(session, &data, &size);
  const std::string_view text(static_cast<const char*>(data), size);
  std::vector<std::string> ids;
  for (const auto id : std::views::split(text, ' ')) ids.emplace_back(id.begin(), id.end());
  return ids;
}

bool trust_system_authorities(SSL_CTX* context) {
  const bool openssl_finds_them = std::getenv(X509_get_default_cert_file_env()) != nullptr ||
                                  std::getenv(X509_get_default_cert_dir_env()) != nullptr ||
                                  ::access(X509_get_default_cert_file(), F_OK) == 0;
  const char* file = openssl_finds_them ? nullptr : system_authority_file();
  return (file == nullptr ? SSL_CTX_set_default_verify_paths(context)
                          : SSL_CTX_load_verify_file(context, file)) == 1;
}

Result<void> trust_authorities(SSL_CTX* context, const PemFile& authorities) {
  if (authorities.text.empty()) {
    if (trust_system_authorities(context)) return {};
    return failure("cannot load the system's CAs: " + openssl::take_error());
  }
  const auto certificates = TRY(openssl::parse_certificates(authorities));
  X509_STORE* store = SSL_CTX_get_cert_store(context);
  // An intermediate CA can be trusted without its root, which may sign much else.
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  for (const auto& each : certificates) {
    if (X509_STORE_add_cert(store, each.get()) == 1) continue;
    return failure("cannot use " + authorities.path + ": " + openssl::take_error());
  }
  return {};
}

// In TLS 1.3, OpenSSL uses the group for which the client has sent a key. P-384 takes several times
// as long as the rest of the handshake, on the thread that serves all clients. So a client that
// also supports a fast group is asked for another key, which costs it one round trip.
int prefer_fast_groups(SSL* ssl, int* /*alert*/, void* /*data*/) {
  constexpr unsigned char kP256 = 23;  // RFC 8446, 4.2.7
  constexpr unsigned char kX25519 = 29;
  const unsigned char* list = nullptr;
  std::size_t size = 0;
  const bool offers =
      SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_key_share, &list, &size) == 1 &&
      SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_supported_groups, &list, &size) == 1;
  for (std::size_t at = 2; offers && at + 1 < size; at += 2) {
    if (list[at] != 0 || (list[at + 1] != kP256 && list[at + 1] != kX25519)) continue;
    SSL_set1_groups_list(ssl, "X25519:P-256");
    break;
  }
  return SSL_CLIENT_HELLO_SUCCESS;
}

// HTTP/2 serves only gRPC, whose clients offer nothing else. A client that offers neither protocol
// goes on without ALPN.
int choose_http_version(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* chosen_size,
                        const unsigned char* offers, unsigned offers_size, void* /*data*/) {
  int result = SSL_TLSEXT_ERR_NOACK;
  // OpenSSL has checked the lengths in the list.
  for (unsigned at = 0; at < offers_size; at += 1U + offers[at]) {
    const std::string_view offer(reinterpret_cast<const char*>(offers + at + 1), offers[at]);
    if (offer != "http/1.1" && offer != "h2") continue;
    *chosen = offers + at + 1;
    *chosen_size = offers[at];
    result = SSL_TLSEXT_ERR_OK;
    if (offer == "http/1.1") break;
  }
  return result;
}

// Returns the suites for TLS 1.2 in the syntax of openssl-ciphers(1). The strong ones are
// preferred.
std::string cipher_list_of(const TlsProtocol& protocol) {
  std::string list;
  for (const auto kind : {CipherSuite::Kind::kStrong, CipherSuite::Kind::kWeak}) {
    for (const CipherSuite& suite : protocol.cipher_suites) {
      if (suite.kind != kind) continue;
      list.append(OPENSSL_cipher_name(std::string(suite.name).c_str())).append(":");
    }
  }
  // Without a suite, TLS 1.2 is off, but OpenSSL accepts no empty list.
  return list.empty() ? "ECDHE+AESGCM:ECDHE+CHACHA20" : list;
}

bool set_protocol(SSL_CTX* context, const TlsProtocol& protocol) {
  const int min_version = protocol.allows_tls12() ? TLS1_2_VERSION : TLS1_3_VERSION;
  const int max_version = protocol.allows_tls13() ? TLS1_3_VERSION : TLS1_2_VERSION;
  SSL_CTX_set_security_level(context, kSecurityLevel);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                   SSL_OP_PRIORITIZE_CHACHA);
  // Releasing the buffers saves 33 kB for each idle connection.
  SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN | SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_read_ahead(context, 1);
  SSL_CTX_set_client_hello_cb(context, prefer_fast_groups, nullptr);
  // Sessions are resumed from memory: decoding a client's certificate from an encrypted ticket
  // would take longer than a full handshake. Each context has its own cache, so no session is valid
  // on the other port, or after the CAs or the revocation lists have changed.
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  SSL_CTX_sess_set_cache_size(context, 4096);
  SSL_CTX_sess_set_new_cb(context, limit_session);
  const unsigned char session_context = 1;
  return SSL_CTX_set_session_id_context(context, &session_context, 1) == 1 &&
         SSL_CTX_set_num_tickets(context, 1) == 1 &&
         SSL_CTX_set_min_proto_version(context, min_version) == 1 &&
         SSL_CTX_set_max_proto_version(context, max_version) == 1 &&
         // With finite-field groups, a client could demand far more CPU time.
         SSL_CTX_set1_groups_list(context, "X25519:P-256:P-384:P-521") == 1 &&
         SSL_CTX_set_cipher_list(context, cipher_list_of(protocol).c_str()) == 1 &&
         SSL_CTX_set_ciphersuites(context,
                                  "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:"
                                  "TLS_CHACHA20_POLY1305_SHA256") == 1;
}

}  // namespace

struct TlsEngine::Callbacks {
  static TlsEngine& engine(BIO* bio) { return *static_cast<TlsEngine*>(BIO_get_data(bio)); }

  static int read(BIO* bio, char* to, std::size_t room, std::size_t* size) {
    std::string_view& input = engine(bio).input_;
    *size = input.copy(to, room);
    input.remove_prefix(*size);
    BIO_clear_retry_flags(bio);
    if (*size == 0) BIO_set_retry_read(bio);
    return *size > 0 ? 1 : 0;
  }

  static int write(BIO* bio, const char* from, std::size_t size, std::size_t* written) {
    engine(bio).output_.append(from, size);
    *written = size;
    return 1;
  }

  // Connects OpenSSL to `input_` and `output_`.
  static const BIO_METHOD* transport() {
    static const BIO_METHOD* const kMethod = [] {
      BIO_METHOD* method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "anchor");
      BIO_meth_set_read_ex(method, read);
      BIO_meth_set_write_ex(method, write);
      BIO_meth_set_ctrl(method, [](BIO*, int command, long, void*) {
        return command == BIO_CTRL_FLUSH ? 1L : 0L;
      });
      return method;
    }();
    return kMethod;
  }

  // Called for each certificate of the other side's chain, after OpenSSL has checked it.
  static int verify(int valid, X509_STORE_CTX* check) {
    const auto* ssl =
        static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
    TlsEngine& self = engine(SSL_get_rbio(ssl));
    const bool of_caller = SSL_is_server(ssl) == 1;
    if (valid != 1) {
      if (self.context_.rules_->as_etcd && openssl::excuse_as_etcd(check, of_caller)) return 1;
      self.error_ = Error{openssl::certificate_problem(check, of_caller, self.host_)};
      return 0;
    }
    if (X509_STORE_CTX_get_error_depth(check) > 0) return 1;
    X509& presented = *X509_STORE_CTX_get0_cert(check);
    const auto ids = openssl::revocation_ids_of(X509_STORE_CTX_get0_chain(check));
    const int verdict = self.context_.judge(presented, ids, of_caller);
    if (verdict == X509_V_OK) return store_revocation_ids(SSL_get_session(ssl), ids);
    X509_STORE_CTX_set_error(check, verdict);
    self.error_ = Error{openssl::certificate_problem(presented, verdict)};
    return 0;
  }
};

// --- The context --------------------------------------------------------------------------------

Result<TlsContext> TlsContext::create(const CertifiedKey& own, const PemFile& authorities,
                                      Expects expects, const TlsProtocol& protocol,
                                      CertificateRules rules) {
  TlsContext made;
  made.context_.reset(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  made.rules_ = std::make_shared<const CertificateRules>(std::move(rules));
  made.expects_ = expects;
  SSL_CTX* context = made.context_.get();
  if (context == nullptr || !set_protocol(context, protocol))
    return failure("cannot set up TLS: " + openssl::take_error());
  openssl::set_issuer_search(SSL_CTX_get_cert_store(context), made.rules_->as_etcd);
  const bool verifies = expects != Expects::kUnverified;
  Result<void> done = use_certificate(context, own);
  if (done && verifies) done = trust_authorities(context, authorities);
  if (!done) return std::unexpected(done.error());

  int mode = !verifies || expects == Expects::kNothing ? SSL_VERIFY_NONE : SSL_VERIFY_PEER;
  if (made.requires_servers()) {
    mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    // Servers connect seldom, so each of their connections is verified in full.
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(context, 0);
  } else {
    SSL_CTX_set_alpn_select_cb(context, choose_http_version, nullptr);
  }
  SSL_CTX_set_verify(context, mode, verifies ? TlsEngine::Callbacks::verify : nullptr);
  return made;
}

TlsContext TlsContext::with_optional_usages(bool optional) const {
  TlsContext copy = *this;
  copy.usages_are_optional_ = optional;
  return copy;
}

// For OpenSSL, a certificate without extended key usages has them all.
bool TlsContext::has_usages_of_server(X509& certificate, bool of_caller) const {
  if (of_caller && rules_->callers_are_clients) return true;
  if ((X509_get_extension_flags(&certificate) & EXFLAG_XKUSAGE) == 0) return usages_are_optional_;
  const std::uint32_t of_server = XKU_SSL_SERVER | (rules_->as_etcd ? XKU_ANYEKU : 0);
  return (X509_get_extended_key_usage(&certificate) & of_server) != 0;
}

bool TlsContext::revokes_any(const std::vector<std::string>& revocation_ids) const {
  return std::ranges::any_of(
      revocation_ids, [this](const std::string& id) { return rules_->revoked_ids.contains(id); });
}

int TlsContext::judge(X509& certificate, const std::vector<std::string>& revocation_ids,
                      bool of_caller) const {
  if (revokes_any(revocation_ids)) return X509_V_ERR_CERT_REVOKED;
  if (!openssl::has_allowed_name(certificate, rules_->names))
    return X509_V_ERR_APPLICATION_VERIFICATION;
  if (!requires_servers() || openssl::summary_of(certificate).server_id) return X509_V_OK;
  if (expects_ == Expects::kServerCertificate) return X509_V_ERR_CERT_REJECTED;
  return has_usages_of_server(certificate, of_caller) ? X509_V_OK : X509_V_ERR_INVALID_PURPOSE;
}

Result<void> TlsContext::verify_own_certificate(Use use) const {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context_.get(), static_cast<void*>(&chain));
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const bool as_caller = purpose == X509_PURPOSE_SSL_CLIENT;
    if (use == (as_caller ? Use::kAsListener : Use::kAsClient)) continue;
    const openssl::Owned<X509_STORE_CTX> check(X509_STORE_CTX_new());
    X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context_.get()),
                        SSL_CTX_get0_certificate(context_.get()), chain);
    X509_STORE_CTX_set_purpose(check.get(), purpose);
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check.get()), kSecurityLevel);
    if (rules_->as_etcd)
      X509_STORE_CTX_set_verify_cb(check.get(),
                                   as_caller ? verify_as_etcd<true> : verify_as_etcd<false>);
    if (X509_verify_cert(check.get()) == 1) {
      X509& own = *SSL_CTX_get0_certificate(context_.get());
      const bool by_host =
          expects_ == Expects::kHostCertificate && !openssl::summary_of(own).server_id;
      if (!by_host || has_usages_of_server(own, as_caller)) continue;
      return failure(openssl::certificate_problem(own, X509_V_ERR_INVALID_PURPOSE));
    }
    const bool lacks_issuer =
        X509_STORE_CTX_get_error(check.get()) == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
    return failure(openssl::certificate_problem(check.get(), as_caller, "") +
                   (lacks_issuer
                        ? "; check the CA file, and append any intermediate CA to the certificate"
                        : ""));
  }
  return {};
}

bool TlsContext::own_certificate_covers(const std::string& host) const {
  return openssl::covers_host(*SSL_CTX_get0_certificate(context_.get()), host);
}

// --- A connection -------------------------------------------------------------------------------

TlsEngine::TlsEngine(const TlsContext& context)
    : context_(context), ssl_(SSL_new(context.context_.get())) {
  BIO* bio = BIO_new(Callbacks::transport());
  ANCHOR_ASSERT(ssl_ != nullptr && bio != nullptr, "out of memory");
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_accept_state(ssl_);
}

TlsEngine::TlsEngine(const TlsContext& context, const std::string& host) : TlsEngine(context) {
  host_ = openssl::without_final_dot(host);
  SSL_set_connect_state(ssl_);
  if (verifies())
    SSL_set_verify(ssl_, SSL_get_verify_mode(ssl_) | SSL_VERIFY_PEER, Callbacks::verify);
  SSL_set_hostflags(ssl_, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  const bool named =
      X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl_), host.c_str()) == 1 ||
      (!host_.empty() && SSL_set1_host(ssl_, host_.c_str()) == 1 &&
       SSL_add1_host(ssl_, (host_ + ".").c_str()) == 1 &&
       SSL_ctrl(ssl_, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host_.data()) == 1);
  continue_handshake();
  if (!named) error_ = Error{in_quotes(host) + " is not a valid host name"};
}

TlsEngine::~TlsEngine() {
  // Otherwise OpenSSL would forget the session of a client that just closes its socket.
  if (!error_) SSL_set_shutdown(ssl_, SSL_SENT_SHUTDOWN);
  SSL_free(ssl_);
}

Result<void> TlsEngine::receive(std::string_view bytes, std::string& plain) {
  input_ = bytes;
  if (!established_ && !error_) continue_handshake();
  while (established_ && !error_ && !input_ended_ &&
         (!input_.empty() || SSL_has_pending(ssl_) == 1)) {
    // SSL_get_error() would report earlier errors of this thread.
    if (ERR_peek_error() != 0) ERR_clear_error();
    std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> record;
    const int size = SSL_read(ssl_, record.data(), static_cast<int>(record.size()));
    if (size > 0) {
      plain.append(record.data(), static_cast<std::size_t>(size));
      continue;
    }
    interrupted(size);
    if (input_.empty()) break;
  }
  input_ = {};
  if (error_) return std::unexpected(*error_);
  if (established_ && !unsent_.empty()) send(std::exchange(unsent_, {}));
  return {};
}

void TlsEngine::continue_handshake() {
  ERR_clear_error();
  if (const int result = SSL_do_handshake(ssl_); result != 1) return interrupted(result);
  established_ = true;
  const X509* presented = SSL_get0_peer_certificate(ssl_);
  if (presented == nullptr || !verifies()) return;
  certificate_ = openssl::summary_of(*presented);
  certificate_->revocation_ids = stored_revocation_ids(SSL_get_session(ssl_));
}

void TlsEngine::interrupted(int result) {
  const int error = SSL_get_error(ssl_, result);
  if (error == SSL_ERROR_WANT_READ) return;
  input_ended_ = error == SSL_ERROR_ZERO_RETURN;
  if (input_ended_ && established_) return;
  std::string problem = input_ended_ ? "the other side ended the handshake"
                                     : protocol_problem(context_.context_.get());
  if (!error_) error_ = Error{std::move(problem)};
}

// A write fails only if the other side has broken off in the middle of a handshake message. Such a
// connection is given up, because waiting for the rest would need unlimited memory.
void TlsEngine::send(std::string_view plain) {
  if (error_ || plain.empty()) return;
  std::size_t written = 0;
  if (!established_) {
    unsent_.append(plain);
  } else if (SSL_write_ex(ssl_, plain.data(), plain.size(), &written) != 1) {
    error_ = Error{"cannot send: " + openssl::take_error()};
  }
}

void TlsEngine::close() {
  if (established_ && !error_) SSL_shutdown(ssl_);
}

bool TlsEngine::certificate_covers(const std::string& host) const {
  using enum CertificateRules::CallersHost;
  if (!certificate_) return false;
  const auto rule = SSL_is_server(ssl_) == 1 ? context_.rules_->callers_host : kChecked;
  return rule == kUnchecked || (rule == kCheckedIfNamed && !certificate_->has_hosts) ||
         openssl::covers_host(*SSL_get0_peer_certificate(ssl_), host);
}

}  // namespace anchor::io
