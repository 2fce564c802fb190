#pragma once

#include <openssl/types.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/tls/certificate_rules.h"
#include "io/tls/certificates.h"
#include "io/tls/tls_protocol.h"

namespace anchor::io {

// This long before a client's certificate expires, its session is no longer resumed and its
// connection begins to end, so that the client comes back with the renewed one.
inline constexpr std::chrono::seconds kCertificateMargin{30};

// The certificates and rules for one kind of TLS connections. Copies share one immutable context.
class TlsContext {
 public:
  // The certificate that the other side must present. A server always presents one.
  enum class Expects : std::uint8_t {
    kUnverified,  // even that of a server is not verified, so it identifies no peer
    kNothing,
    kOptionalCertificate,
    kServerCertificate,  // one with a server's id (Certificate::server_id)
    kHostCertificate,    // such a one, or any that may be used by a server
  };

  // `own` may be empty for a client. If `authorities` is empty, the system's CAs are trusted.
  static Result<TlsContext> create(const CertifiedKey& own, const PemFile& authorities,
                                   Expects expects, const TlsProtocol& protocol = {},
                                   CertificateRules rules = {});
  // Returns a copy in which kHostCertificate includes those without extended key usages, or not.
  TlsContext with_optional_usages(bool optional) const;

  // kAsServer includes both others.
  enum class Use : std::uint8_t { kAsServer, kAsClient, kAsListener };
  // Returns why servers with the same CAs would refuse this context's certificate now. Both
  // functions require that the context has a certificate.
  Result<void> verify_own_certificate(Use use = Use::kAsServer) const;
  bool own_certificate_covers(const std::string& host) const;

  // Returns whether only servers with verified certificates can connect.
  bool requires_servers() const {
    return expects_ == Expects::kServerCertificate || expects_ == Expects::kHostCertificate;
  }
  bool revokes(const Certificate& certificate) const {
    return revokes_any(certificate.revocation_ids);
  }

 private:
  friend class TlsEngine;
  // Returns whether a certificate without a server's id has the usages of a server.
  bool has_usages_of_server(X509& certificate, bool of_caller) const;
  bool revokes_any(const std::vector<std::string>& revocation_ids) const;
  // Judges a certificate that OpenSSL has verified, and returns one of X509_V_*.
  int judge(X509& certificate, const std::vector<std::string>& revocation_ids,
            bool of_caller) const;

  std::shared_ptr<SSL_CTX> context_;
  std::shared_ptr<const CertificateRules> rules_;
  Expects expects_ = Expects::kNothing;
  bool usages_are_optional_ = false;
};

// How a listening port, and the connections that belong to it, use TLS.
struct TlsPolicy {
  std::optional<TlsContext> context{};  // nullopt: TLS is off
  bool allows_plain = true;
  // Replaces `context` for outgoing connections.
  std::optional<TlsContext> dialling{};

  const std::optional<TlsContext>& for_dialling() const { return dialling ? dialling : context; }
};

// Returns whether the first byte of a connection begins a TLS handshake or alert. No HTTP request
// and no first message of a server begins with such a byte.
inline bool begins_tls(char first) {
  return first == 0x15 || first == 0x16;
}

// One TLS connection without its socket: it takes bytes and returns bytes.
class TlsEngine {
 public:
  // Accepts a client's handshake.
  explicit TlsEngine(const TlsContext& context);
  // Begins a handshake with a server, whose certificate must be valid for `host`.
  TlsEngine(const TlsContext& context, const std::string& host);
  ~TlsEngine();
  TlsEngine(const TlsEngine&) = delete;
  TlsEngine& operator=(const TlsEngine&) = delete;

  // Takes untrusted bytes from the network, and appends the data in them to `plain`. An error is
  // final; the output may then have an alert that tells the other side the reason.
  Result<void> receive(std::string_view bytes, std::string& plain);
  // Encrypts data into the output. During the handshake, the data waits for its end.
  void send(std::string_view plain);
  // Tells the other side that no more data follows.
  void close();

  // The bytes for the network. Any call above may add some; the caller removes those that it sends.
  std::string& output() { return output_; }

  bool established() const { return established_; }
  bool failed() const { return error_.has_value(); }
  // Returns whether the other side has said that no more data follows.
  bool input_ended() const { return input_ended_; }
  // Returns the other side's verified certificate; nullopt if it has none, and until established().
  const std::optional<Certificate>& certificate() const { return certificate_; }
  // Also returns true if the rules do not require that of this certificate.
  bool certificate_covers(const std::string& host) const;
  // Returns false if the other side stays anonymous, as on a plain connection.
  bool verifies() const { return context_.expects_ != TlsContext::Expects::kUnverified; }

 private:
  friend class TlsContext;
  struct Callbacks;

  void continue_handshake();
  // Call when an operation of OpenSSL has returned `result` and was not completed.
  void interrupted(int result);

  const TlsContext context_;
  SSL* ssl_;
  std::string host_;
  std::string_view input_;  // during receive(): the bytes that OpenSSL has not taken yet
  std::string output_;
  std::string unsent_;  // data that waits for the handshake
  bool established_ = false;
  bool input_ended_ = false;
  std::optional<Certificate> certificate_;
  std::optional<Error> error_;
};

}  // namespace anchor::io
