#include "io/tls/tls_protocol.h"

#include <algorithm>
#include <array>

#include "core/base/text.h"

namespace anchor::io {

Result<CipherSuite> find_cipher_suite(std::string_view name) {
  using enum CipherSuite::Kind;
  static constexpr auto kSuites = std::to_array<CipherSuite>({
      {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", kStrong},
      {"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", kStrong},
      {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", kStrong},
      {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", kStrong},
      {"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", kStrong},
      {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", kStrong},
      {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", kWeak},
      {"TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", kWeak},
      {"TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", kWeak},
      {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", kWeak},
      {"TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", kWeak},
      {"TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", kWeak},
      {"TLS_RSA_WITH_AES_128_CBC_SHA", kWeak},
      {"TLS_RSA_WITH_AES_128_CBC_SHA256", kWeak},
      {"TLS_RSA_WITH_AES_128_GCM_SHA256", kWeak},
      {"TLS_RSA_WITH_AES_256_CBC_SHA", kWeak},
      {"TLS_RSA_WITH_AES_256_GCM_SHA384", kWeak},
      {"TLS_ECDHE_ECDSA_WITH_RC4_128_SHA", kBroken},
      {"TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA", kBroken},
      {"TLS_ECDHE_RSA_WITH_RC4_128_SHA", kBroken},
      {"TLS_RSA_WITH_3DES_EDE_CBC_SHA", kBroken},
      {"TLS_RSA_WITH_RC4_128_SHA", kBroken},
      {"TLS_AES_128_GCM_SHA256", kTls13},
      {"TLS_AES_256_GCM_SHA384", kTls13},
      {"TLS_CHACHA20_POLY1305_SHA256", kTls13},
  });
  // Go's older names for these suites lack the hash.
  const bool is_short = name.ends_with("_WITH_CHACHA20_POLY1305");
  const std::string whole = std::string(name) + (is_short ? "_SHA256" : "");
  const auto* found = std::ranges::find(kSuites, whole, &CipherSuite::name);
  if (found != kSuites.end()) return *found;
  return failure(in_quotes(name) + " is not a known cipher suite: use IANA's names, such as " +
                 std::string(kSuites.front().name));
}

std::string TlsProtocol::names_of(CipherSuite::Kind kind) const {
  std::string names;
  for (const CipherSuite& suite : cipher_suites) {
    if (suite.kind == kind) names.append(names.empty() ? "" : ", ").append(suite.name);
  }
  return names;
}

bool TlsProtocol::allows_tls12() const {
  const auto works = [](const CipherSuite& suite) {
    return suite.kind == CipherSuite::Kind::kStrong || suite.kind == CipherSuite::Kind::kWeak;
  };
  return min_version == TlsVersion::kTls12 &&
         (cipher_suites.empty() || std::ranges::any_of(cipher_suites, works));
}

}  // namespace anchor::io
