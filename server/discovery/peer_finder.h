#pragma once

#include <uv.h>

#include <functional>
#include <string>

#include "core/discovery/peer_search.h"
#include "io/loop/loop_handles.h"
#include "io/peer/peer_transport.h"
#include "server/discovery/peer_names.h"

namespace anchor::server {

// Runs core/discovery/peer_search.h: asks over the transport while the member knows no leader.
class PeerFinder {
 public:
  struct Handlers {
    std::function<bool()> leader_known;
    std::function<void(const PeerSearch::Found&)> found;
    // Called if the server at the address belongs to a successor of this cluster.
    std::function<void(const std::string& address)> replaced;
  };

  // All references must outlive the finder.
  PeerFinder(uv_loop_t* loop, PeerSearch::Options options, PeerNames names,
             io::PeerTransport& transport, Handlers handlers);
  // Requires: the transport is closed.
  ~PeerFinder() = default;
  PeerFinder(const PeerFinder&) = delete;
  PeerFinder& operator=(const PeerFinder&) = delete;

  void stop();

 private:
  void step();
  void ask(const std::string& address);

  PeerSearch search_;
  PeerNames names_;
  io::PeerTransport& transport_;
  Handlers handlers_;
  io::Timer timer_;
  bool over_ = false;
};

}  // namespace anchor::server
