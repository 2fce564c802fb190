#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace anchor::io {

enum class TlsVersion : std::uint8_t { kTls12, kTls13 };

struct CipherSuite {
  enum class Kind : std::uint8_t {
    kStrong,
    kWeak,    // without forward secrecy, or without authenticated encryption
    kBroken,  // RC4 and 3DES, which are never used
    kTls13,   // those of TLS 1.3 are always used
  };
  std::string_view name;  // as IANA has registered it
  Kind kind = Kind::kStrong;

  friend bool operator==(const CipherSuite&, const CipherSuite&) = default;
};
// Knows the names that programs in Go accept.
Result<CipherSuite> find_cipher_suite(std::string_view name);

// The versions and cipher suites that connections may use.
struct TlsProtocol {
  TlsVersion min_version = TlsVersion::kTls12;
  TlsVersion max_version = TlsVersion::kTls13;
  // These limit only TLS 1.2. Empty: all strong ones.
  std::vector<CipherSuite> cipher_suites{};

  // Returns the names of the listed suites of this kind, with commas between them.
  std::string names_of(CipherSuite::Kind kind) const;
  // Returns false if the versions exclude TLS 1.2, or if none of the listed suites works with it.
  bool allows_tls12() const;
  bool allows_tls13() const { return max_version == TlsVersion::kTls13; }

  friend bool operator==(const TlsProtocol&, const TlsProtocol&) = default;
};

}  // namespace anchor::io
