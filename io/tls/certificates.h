#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace anchor::io {

// Certificates or a private key in PEM, or revocation lists. The text is empty if no file was
// given.
struct PemFile {
  std::string path{};  // for error messages
  std::string text{};
  friend bool operator==(const PemFile&, const PemFile&) = default;
};

// Reads a regular file of at most 1 MiB. An empty path gives an empty result.
Result<PemFile> read_pem_file(const std::string& path);
// Reads such a file with CAs, or joins the files of a directory (io/net/authority_directory.h).
Result<PemFile> read_authorities(const std::string& path);

// The parts of an X.509 certificate that anchor uses.
struct Certificate {
  // Empty unless the subject has exactly one common name.
  std::string common_name{};
  // Set for a server's certificate, which has the URI anchor://server/ID.
  std::optional<std::string> server_id{};
  std::string serial{};  // hexadecimal
  std::chrono::sys_seconds expires{};
  bool has_usages = true;  // the extension "extended key usage"
  bool has_hosts = true;   // DNS names or IP addresses
  // The keys by which Revocations::ids names this certificate. For the other side of a connection,
  // those of its intermediate CAs follow.
  std::vector<std::string> revocation_ids{};
};

// Returns all certificates in the file, at least one.
Result<std::vector<Certificate>> certificates_in(const PemFile& file);

struct CertificateRequest {
  enum class Kind : std::uint8_t { kAuthority, kServer, kClient, kSelfSigned };
  Kind kind = Kind::kAuthority;
  // The server's id, the user's name, or else any name.
  std::string name{};
  // The DNS names and IP addresses of a server.
  std::vector<std::string> hosts{};
  // Time from now until the certificate expires.
  std::chrono::seconds lifetime = std::chrono::days(365);
};

struct CertifiedKey {
  PemFile certificate{};
  PemFile key{};
  friend bool operator==(const CertifiedKey&, const CertifiedKey&) = default;
};

// Creates a key (ECDSA, P-256) and its certificate, which expires no later than `authority`.
// The authority's file may hold other certificates too. A new authority signs itself, like
// a certificate of kSelfSigned, which is for hosts and has no server's id.
Result<CertifiedKey> issue_certificate(const CertificateRequest& request,
                                       const CertifiedKey& authority = {});

}  // namespace anchor::io
