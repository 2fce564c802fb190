#pragma once

#include <algorithm>
#include <optional>

#include "server/node/node.h"

namespace anchor::server {

// How long a node has waited for its disk and its peers in a period that ends now. The node's own
// standstills are left out, so that a server that did not run blames neither.
class NodeDelays {
 public:
  struct Delay {
    Duration slowest{};  // of the operations that have ended
    Duration oldest{};   // of those that are pending

    Duration worst() const { return std::max(slowest, oldest); }
  };
  struct Link {
    Delay calls{};
    bool disconnected = true;
  };

  NodeDelays(const Node& node, Duration period);

  Delay syncs() const;
  // From the append of an entry to this server's log until this server knows of its commit.
  Delay commits() const;
  Link link(const raft::ServerId& peer) const;
  // Estimates what a call has waited for, if it has taken the whole period.
  CallCosts::Waits waits_of(const CallCosts::Cost& cost) const;

 private:
  // `now` is by the clock of the other arguments.
  Delay delay_of(const io::RecentPeaks& peaks, std::optional<Instant> pending_since,
                 Instant now) const;
  Duration round_trip_to(const raft::ServerId& member) const;
  Duration round_trip_to_quorum() const;

  const Node& node_;
  const Duration period_;
  const Instant now_;
  const Instant steady_now_;
};

}  // namespace anchor::server
