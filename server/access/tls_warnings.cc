#include "server/access/tls_warnings.h"

#include <algorithm>
#include <string>
#include <utility>

namespace anchor::server {

std::vector<monitor::Warning> tls_warnings(const Options& options) {
  const TlsOptions& tls = options.tls;
  std::vector<monitor::Warning> all;
  const auto add = [&all](bool applies, std::string text, std::string next) {
    if (applies) all.push_back({std::move(text), std::move(next), true});
  };
  add(tls.transition, "--tls-transition accepts plain connections",
      "remove it when all servers and clients use TLS");
  add(tls.automatic, "the certificate for clients is automatic, so they cannot verify this server",
      "use a certificate from a CA");
  add(tls.peer_automatic,
      "the certificate for peers is automatic, so servers do not verify each other",
      "use certificates from a CA");
  add(tls.for_peers() && !tls.peer_automatic && !tls.verifies_callers,
      "the peer port asks for no certificate", "give it a file of CAs");
  add(tls.for_peers() && tls.has_plain_peer_url, "the peer port also has an http URL",
      "remove that from --listen-peer-urls");
  add(!tls.for_peers() && std::ranges::any_of(options.advertise_peer_urls, &io::Url::tls),
      "the advertised peer URL is https, but the peer port is plain",
      "unless a proxy ends TLS, use https in --listen-peer-urls");
  const bool trusts_system =
      (tls.can_dial() && !tls.peer_automatic && tls.peer_ca.empty()) ||
      (tls.client_auth != ClientAuth::kNone && tls.client_ca.empty() && tls.ca.empty());
  add(trusts_system, "a file of CAs is missing, so all CAs of the system are trusted",
      "give a file with your own CA");
  add(tls.authenticates_peers() && !tls.peer_client_cert.empty(),
      tls.skips_callers_host ? "the peer port accepts clients' certificates, for any host"
                             : "the peer port accepts clients' certificates",
      "let its CA sign only those of servers");
  using enum io::CipherSuite::Kind;
  const std::string weak = tls.protocol.names_of(kWeak);
  add(!weak.empty(), "these cipher suites lack forward secrecy or use CBC: " + weak,
      "remove them unless a client needs them");
  const std::string broken = tls.protocol.names_of(kBroken);
  add(!broken.empty(), "these cipher suites are insecure, and are never used: " + broken,
      "remove them");
  for (const std::string& text : options.void_guards) add(true, text, "remove one or the other");
  return all;
}

std::vector<monitor::Warning> tls_warnings(const io::PeerTransport& transport) {
  std::vector<monitor::Warning> all;
  if (const auto ids = transport.unexpectedly_plain_peers(); !ids.empty()) {
    all.push_back({"connects without TLS to " + raft::names_of(ids),
                   "to finish a change of the peer URLs, run 'etcdctl member update' for each "
                   "member, and restart it with its new URL",
                   true});
  }
  if (const auto ids = transport.peers_without_usages(); !ids.empty()) {
    all.push_back({"accepts certificates without extended key usages from " + raft::names_of(ids) +
                       ", although these might be clients' certificates",
                   "give servers certificates with serverAuth and clientAuth", true});
  }
  return all;
}

}  // namespace anchor::server
