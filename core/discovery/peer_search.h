#pragma once

#include <optional>
#include <string>
#include <utility>

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/discovery/founding.h"
#include "core/raft/types/raft_types.h"

namespace anchor {

// Looks for members at addresses that no configuration lists, while this member knows no leader.
// After a change of network all servers may have new addresses, and none can tell the others
// through the log. If a member of the same cluster answers at an address of `--peers`, this server
// connects to it there. Pure: no clock and no I/O.
class PeerSearch {
 public:
  struct Options {
    raft::ClusterId cluster_id;
    raft::ServerId self;
    std::uint64_t seed = 0;
    // How long there must be no leader before the search begins, and the time between two rounds of
    // questions. Both are drawn from [patience, 2 * patience].
    Duration patience = 1s;
  };
  using Found = std::pair<raft::ServerId, std::string>;

  explicit PeerSearch(Options options) : options_(std::move(options)), random_(options_.seed) {}

  // Returns whether to ask every address of `--peers` now, with `question()`. Requires: `now` does
  // not go back.
  bool step(Instant now, bool leader_known);
  FoundingRequest question() const { return OutcomeQuery{options_.cluster_id}; }
  // Returns the member that answers at the address; nullopt if it belongs to no cluster or to
  // another one.
  std::optional<Found> replied(const std::string& address, const FoundingReply& reply) const;
  // Returns whether the reply comes from a cluster that has replaced this one (successor.h).
  bool is_from_successor(const FoundingReply& reply) const;

 private:
  Options options_;
  Random random_;
  std::optional<Instant> due_;
};

}  // namespace anchor
