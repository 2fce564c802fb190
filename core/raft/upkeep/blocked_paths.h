#pragma once

#include <map>
#include <optional>

#include "core/base/time.h"
#include "core/raft/types/configuration.h"
#include "core/raft/types/raft_types.h"

namespace anchor::raft {

// The members with which this server exchanges small messages, but not large ones, as on a path
// with a wrong MTU. Heartbeats and votes cross such a path, so they say nothing about it.
//
// Only the sender of the large packets notices their loss: the kernel gives its connection up when
// no byte has got through for some seconds. That never happens on a link that is merely slow. The
// sender tells the other end in its answers to pings, so both know, whichever direction is blocked.
class BlockedPaths {
 public:
  // How long a finding lasts. It is repeated about every six seconds while large messages are sent,
  // so it survives one missing repetition.
  static constexpr Duration kLasts = 15s;
  // A finding outlasts the repair of its path, so only one that is this fresh replaces a leader.
  static constexpr Duration kFresh = 3s;
  static_assert(kFresh < kLasts);

  // Call for each Ping and Pong from the peer.
  void heard(const ServerId& id, Instant now);
  // Call when a connection with the peer was given up because its data did not get through. The
  // path counts as blocked only if the peer was heard meanwhile; otherwise it was cut.
  void timed_out(const ServerId& id, Instant now);
  // Records that the path is blocked.
  void found(const ServerId& id, Instant now) { paths_[id].found_until = now + kLasts; }
  // Call with what the peer's own finding has left.
  void told(const ServerId& id, Duration left, Instant now);
  void keep_only(const Configuration& members);

  // Returns how much longer this server's own finding lasts; zero if there is none.
  Duration own_finding(const ServerId& id, Instant now) const;
  // Returns whether either end has found the path blocked within this time.
  bool is_blocked(const ServerId& id, Instant now, Duration within = kLasts) const;

 private:
  struct Path {
    // The peer was heard without a gap from the first time to the second.
    Instant heard_since{};
    std::optional<Instant> heard{};
    Instant found_until{};
    Instant told_until{};
  };

  std::map<ServerId, Path> paths_;
};

}  // namespace anchor::raft
