#pragma once

#include <cstdint>
#include <string>

#include "core/base/result.h"
#include "io/tls/certificate_rules.h"
#include "io/tls/tls_protocol.h"

namespace anchor::server {

// Whether HTTP clients present a certificate. kVerify requires one, which never stands for a user.
enum class ClientAuth : std::uint8_t { kNone, kRequest, kRequire, kVerify };
// What identifies the members of a new cluster in their certificates. kAuto: their hosts, if this
// server's own certificate lacks the URI with its id.
enum class PeerIdentity : std::uint8_t { kAuto, kUri, kHost };

// TLS is on if the paths are set, or certificates are automatic (docs/operate/tls.md).
struct TlsOptions {
  std::string cert;
  std::string key;
  std::string ca;
  std::string client_ca;  // default: ca
  ClientAuth client_auth = ClientAuth::kNone;
  std::string client_crl;
  io::AllowedNames client_names;
  // Whether plain connections are accepted too.
  bool transition = false;

  // For the peer port. Default: `cert`, `key` and `ca`, unless that port is plain.
  std::string peer_cert;
  std::string peer_key;
  std::string peer_ca;
  std::string peer_crl;
  io::AllowedNames peer_names;
  // For the connections to other servers. Default: `peer_cert` and `peer_key`.
  std::string peer_client_cert;
  std::string peer_client_key;
  bool skips_callers_host = false;
  bool verifies_callers = true;
  PeerIdentity peer_identity = PeerIdentity::kAuto;
  // Whether addresses of the peer port are plain. These two follow from --listen-peer-urls.
  bool has_plain_peer_url = false;
  bool has_only_plain_peer_urls = false;

  io::TlsProtocol protocol;
  // As in io::CertificateRules. It follows from the kind of the command line.
  bool as_etcd = false;
  // The system's CAs stand in for a missing file of CAs.
  bool system_ca = false;
  // The server creates its own certificate, which others cannot verify.
  bool automatic = false;
  bool peer_automatic = false;
  std::uint64_t automatic_years = 1;

  // Return whether the ports use TLS.
  bool for_clients() const { return !cert.empty() || automatic; }
  bool for_peers() const { return can_dial() && !has_only_plain_peer_urls; }
  bool enabled() const { return for_clients() || for_peers(); }
  // Returns whether this server can connect to others with TLS, even if its own port is plain.
  bool can_dial() const { return !peer_cert.empty() || !peer_ca.empty() || peer_automatic; }
  bool has_certificates() const { return for_clients() || can_dial(); }
  // Returns whether the peer port admits only certified servers, apart from a transition.
  bool authenticates_peers() const {
    return for_peers() && !peer_automatic && verifies_callers && !has_plain_peer_url;
  }
  bool requires_client_certificate() const {
    return client_auth == ClientAuth::kRequire || client_auth == ClientAuth::kVerify;
  }
};

struct Options;
// Checks that the options for TLS fit together, and fills in their defaults.
Result<void> complete_tls(Options& options);

}  // namespace anchor::server
