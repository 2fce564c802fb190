#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/base/time.h"
#include "core/raft/raft.h"

namespace anchor {

// The servers to which this server connects, and their addresses.
//
// These are all members of the configurations that are in force or may come into force, each at its
// newest address. A server that is no longer listed stays for a while, so that it gets its last
// answers, and so that a removed leader hears what it needs to hand over leadership. To answer a
// server that is not listed, or is listed at another address, this server connects to the address
// that the other one reports itself: this server may lack the log entries that admitted or moved a
// leader or candidate (dissertation 4.1).
class PeerBook {
 public:
  explicit PeerBook(Duration farewell) : farewell_(farewell) {}

  // Updates the addresses from the configurations in the log. Returns whether they have changed.
  // Requires: `now` does not go back.
  bool follow(const raft::Raft& raft, Instant now);
  const std::map<raft::ServerId, std::string>& addresses() const { return addresses_; }

  // Call before a message is sent to the peer. `said` is the address that the peer reports itself,
  // or null if it reports none now. While there is one, it overrides the listed address, because
  // this server may lack the configuration that lists it. Returns whether the addresses have
  // changed.
  bool reach(const raft::Raft& raft, const raft::Peer& peer, const std::string* said, Instant now);

  // Records that the member answers at `address`. This server connects to it there until a
  // configuration lists a new address, or until the member connects and reports another one.
  // Returns whether the addresses have changed.
  bool found(const raft::Raft& raft, const raft::ServerId& member, const std::string& address);

  // Records that the peer has said that this server is no longer a member. Once this server knows
  // so itself, it does not connect to the peer again.
  void told_removed(const raft::ServerId& peer) { told_by_.insert(peer); }

 private:
  using Addresses = std::map<raft::ServerId, std::string>;

  // Returns how long an unlisted server stays. Slow links and disks lengthen that time.
  Duration farewell(const raft::Raft& raft) const;
  bool up_to_date(const raft::Raft& raft) const;
  Addresses with_leaving(Addresses wanted, Instant now, Duration stay);
  Addresses not_told_removed();

  Duration farewell_;
  std::map<raft::ServerId, std::string> addresses_;
  // Listed members that report another address themselves.
  Addresses elsewhere_;
  // Members that answer at another address than the listed one. If the listed address changes
  // later, the new one applies.
  struct Found {
    std::string listed;
    std::string address;
  };
  std::map<raft::ServerId, Found> found_;
  // When to forget each server that is no longer listed, or not listed yet.
  std::map<raft::ServerId, Instant> leaving_;
  std::set<raft::ServerId> told_by_;

  // The configurations at the last update.
  raft::SharedConfiguration newest_;
  raft::Index committed_;
};

}  // namespace anchor
