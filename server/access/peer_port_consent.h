#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "core/base/caller.h"
#include "core/base/time.h"
#include "core/start/peer_port.h"
#include "io/diagnosis/health/status.h"
#include "io/storage/data_directory.h"
#include "server/node/node.h"
#include "server/node/node_status.h"
#include "server/options/options.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Carries out the rules of core/start/peer_port.h: keeps the mark in the data directory and the
// setting insecure_peers up to date, and says whether the peer port is closed.
class PeerPortConsent {
 public:
  // All references must outlive this object.
  PeerPortConsent(const Options& options, const io::DataDirectory& directory, Log& log,
                  std::function<void(bool)> set_closed);

  // Requires: the loop has not run yet, so no connection has been accepted.
  void start() { follow_port(); }
  // Call before the node's first turn. `node` must outlive all calls.
  void set_node(Node& node, bool is_unused_copy);
  // Call after each turn of the node, and before its answers are sent.
  void turn();
  // Notices if the mark has vanished. Call a few times a second.
  void tick();
  // Takes the consent of an administrator. Requires: there is a node.
  void give(const Caller& by);

  // Adds the cause to the node's check "leader" if that fails while the port is closed.
  void amend(HealthCheck& leader) const;
  // Returns what an operator must know about an insecure peer port.
  std::optional<monitor::Warning> warning() const;

 private:
  start::ClusterConsent cluster() const;
  void carry_out(start::ConsentStep step);
  void set_mark(bool is_marked);
  void store_mark();
  void record(std::uint64_t value, const Caller& by);
  void follow_port();

  const Options& options_;
  const io::DataDirectory& directory_;
  Log& log_;
  const std::function<void(bool)> set_closed_;
  start::PeerPort port_;
  Node* node_ = nullptr;
  bool is_closed_ = false;
  bool is_mark_stored_ = true;  // the directory agrees with `port_`
  int open_requests_ = 0;
  Instant retry_at_{};
};

}  // namespace anchor::server
