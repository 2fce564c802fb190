#pragma once

#include "io/serving/port_guard.h"
#include "server/node/node.h"
#include "server/options/options.h"

namespace anchor::server {

// What the replicated setting etcd_rules changes in TLS.
struct EtcdTlsRules {
  // Whether a peer's certificate may lack extended key usages: if this server has dialled the peer,
  // and if the peer has dialled this server.
  bool lenient_to_dialled = false;
  bool lenient_to_callers = false;
  // This server is current, and its cluster has anchor's rules.
  bool known_to_be_off = false;
  io::MetricsGuard metrics = io::MetricsGuard::kNothing;

  friend bool operator==(const EtcdTlsRules&, const EtcdTlsRules&) = default;
};

// The facts from which a server guesses the setting until it knows it.
struct EtcdRulesEvidence {
  const Node* node = nullptr;  // null unless the server is a member
  // The server founds, joins or takes over a cluster.
  bool is_new = false;
  // No member of a cluster with anchor's rules has a certificate without extended key usages.
  bool own_certificate_lacks_usages = false;
  bool has_dialled_without_usages = false;
};

// A server must reach its peers to learn the setting, so it has to guess first. Only with
// --etcd-rules on does it guess that the setting is on, and with data only if its own certificate
// needs that.
EtcdTlsRules etcd_tls_rules(const Options& options, const EtcdRulesEvidence& evidence);

}  // namespace anchor::server
