#pragma once

#include <optional>
#include <string>

#include "io/tls/tls_engine.h"
#include "server/options/tls_options.h"

// Makes the TLS contexts of a server from its options and the contents of its files.
namespace anchor::server {

struct ClientTlsFiles {
  io::CertifiedKey own{};
  io::PemFile ca{};
  io::PemFile client_ca{};
  io::PemFile crl{};

  friend bool operator==(const ClientTlsFiles&, const ClientTlsFiles&) = default;
};
Result<ClientTlsFiles> read_client_files(const TlsOptions& options);
// Requires: options.for_clients().
Result<io::TlsContext> client_context(const TlsOptions& options, const ClientTlsFiles& files);

struct PeerTlsFiles {
  io::CertifiedKey own{};
  io::CertifiedKey for_dialling{};  // empty: `own`
  io::PemFile ca{};
  io::PemFile crl{};

  friend bool operator==(const PeerTlsFiles&, const PeerTlsFiles&) = default;
};
Result<PeerTlsFiles> read_peer_files(const TlsOptions& options);

// What the cluster requires of this server's certificates.
struct PeerDemands {
  std::string id;
  std::optional<bool> accepts_hosts;  // nullopt: the certificate decides
  bool usages_are_optional = false;
};
struct PeerContexts {
  std::optional<io::TlsContext> listening{};  // nullopt if the port is plain
  std::optional<io::TlsContext> dialling{};
  // About this server's certificates from a CA.
  bool names_only_host = false;
  bool lacks_usages = false;
  bool dials_without_hosts = false;
};
// Fails if other servers would refuse these certificates. Requires: options.can_dial().
Result<PeerContexts> peer_contexts(const TlsOptions& options, const PeerTlsFiles& files,
                                   const PeerDemands& demands);

}  // namespace anchor::server
