#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/raft/upkeep/member_records.h"

namespace anchor::raft {

class Raft;

// Decides whether a member accepts the connection of another server.

// Returns why this server must refuse the process (member_records.h); nullopt if it may accept it.
std::optional<StartRefusal> refuse_start(const Raft& raft, const ServerStart& start);

// Why the member refuses a connection.
struct HelloRefusal {
  enum class Kind : std::uint8_t {
    kReplaced,       // this cluster was restored or recovered from the sender's (successor.h)
    kWrongReceiver,  // the sender wants to reach another server
    kOtherCluster,
    kRemoved,    // removed_at() has the index
    kRejoined,   // the sender's id belongs to a newer incarnation
    kOutdated,   // as in StartRefusal
    kDuplicate,  // as in StartRefusal
  };
  Kind kind{};
  std::string reason;               // for the sender's log
  bool lacks_only_entries = false;  // as in StartRefusal
};

// Returns why a process of the cluster `cluster_id` that wants to reach `receiver` is refused;
// nullopt if it is accepted.
std::optional<HelloRefusal> refuse_hello(const Raft& raft, ClusterId cluster_id,
                                         const ServerId& receiver, const ServerStart& start);

// Returns the index of the committed configuration that excludes the peer; nullopt if the peer may
// be a member, or if it still leads: a removed leader is heard while it hands over.
std::optional<Index> removed_at(const Raft& raft, const Peer& peer);

}  // namespace anchor::raft
