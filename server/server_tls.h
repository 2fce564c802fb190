#pragma once

#include <uv.h>

#include <optional>
#include <vector>

#include "io/loop/loop_handles.h"
#include "io/peer/peer_transport.h"
#include "server/access/certificate_files.h"
#include "server/clients/client_port.h"
#include "server/node/node.h"
#include "server/node/node_status.h"

namespace anchor::server {

// Keeps the TLS of the server's ports in step with its certificate files and its cluster's rules.
class ServerTls {
 public:
  // All references must outlive this object.
  ServerTls(uv_loop_t* loop, CertificateFiles certificates, const Options& options,
            io::PeerTransport& peers, ClientPort& clients, Log& log);

  // Requires: the loop has not run yet, so no connection has been accepted.
  void start();
  void stop() { timer_.stop(); }
  // Call in each turn. `node` is null unless the server is a member. `is_new` is as in
  // etcd_tls_rules().
  void follow_rules(const Node* node, bool is_new);
  void tick();
  // Loads the files if they have changed. `requested`: an operator has asked for it.
  void reload(bool requested);
  // Call when the server has become a member. Fails if its certificate does not fit the cluster.
  Result<void> set_accepts_hosts(bool accepts);

  const CertificateFiles& certificates() const { return certificates_; }
  std::optional<monitor::Tls> status();

 private:
  void use_certificates();
  void use_for_peers();

  CertificateFiles certificates_;
  const Options& options_;
  io::PeerTransport& peers_;
  ClientPort& clients_;
  Log& log_;
  std::vector<monitor::Warning> logged_warnings_;
  io::Timer timer_;
};

}  // namespace anchor::server
