#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/random.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/discovery/standing.h"
#include "core/raft/types/message.h"
#include "core/raft/upkeep/member_records.h"
#include "core/raft/waits.h"
#include "core/repair/repair_messages.h"
#include "io/loop/uv_support.h"
#include "io/meters/recent_peaks.h"
#include "io/net/name_cache.h"
#include "io/peer/kj_event_port.h"
#include "io/peer/peer_records.h"
#include "io/peer/peer_schemes.h"
#include "io/tls/tls_engine.h"

namespace anchor::io {

class PeerReception;

struct PeerTransportOptions {
  // Limit for resolving a name and connecting.
  Duration connect_timeout = 2s;
  // Limit for a server to answer a handshake, and for a client to begin one.
  Duration handshake_timeout = 2s;
  // Limit for a damaged member to receive an answer and ask its next question.
  Duration repair_timeout = 60s;
  // Limits of the back-off between attempts to connect, which doubles after each. The delay is
  // drawn from its upper half.
  Duration backoff_min = raft::kFirstRedialPause;
  Duration backoff_max = 1s;
  // Maximum size of a message. A connection that brings a larger one is cut off.
  std::size_t frame_bytes = 8 << 20;
  // Maximum bytes that wait for a peer or are in flight to it. Beyond it, the oldest waiting
  // messages are dropped.
  std::size_t queue_bytes = 64 << 20;
  // Maximum calls in flight to a peer. Further messages wait for up to a round trip.
  std::size_t calls_in_flight = 128;
  // Several messages share a call up to this size. None of them counts until all have arrived.
  std::size_t batch_bytes = 256 << 10;
  // Maximum incoming connections. A further one replaces the oldest that has had no handshake, or
  // is closed if there is none.
  std::size_t connections = 64;
  // Seed of the random back-off.
  std::uint64_t seed = 0;
};

// What a server says about itself in the handshake.
struct PeerHello {
  std::uint32_t protocol_version = 0;
  raft::ClusterId cluster_id;
  raft::Peer peer;
  raft::Boot boot;
  std::string address;  // where others reach the server, as it says
  // How the server started (core/raft/upkeep/member_records.h).
  std::uint64_t start_number = 0;
  raft::Term start_term;
  raft::Index start_index;
  std::uint64_t feature_level = 1;  // the newest that the server knows
  bool requires_tls = false;        // its peer port admits only certified servers
  bool log_end_unknown = false;

  bool is_of_same_process(const PeerHello& other) const {
    return peer == other.peer && boot == other.boot && start_number == other.start_number;
  }
  raft::ServerStart start() const {
    return {.peer = peer,
            .boot = boot,
            .number = start_number,
            .term = start_term,
            .last_index = start_index,
            .feature_level = feature_level,
            .log_end_unknown = log_end_unknown};
  }
};

// The refusal that is ordinary during a bootstrap. The handshake has no kind for it, and version
// 0.5.0 sends and expects these words.
inline constexpr const char* kNotInClusterYet =
    "the receiver is not in a cluster yet, or is being repaired";

// Why a handshake is refused.
struct PeerRefusal {
  std::string reason;
  // The committed configuration of this index excludes the sender. Messages from the sender are
  // never accepted again, so it need not come back.
  std::optional<raft::Index> removed_at{};
  // The sender may not act as this member (core/raft/upkeep/member_records.h).
  std::optional<raft::StartRefusal::Kind> start{};
  // This cluster has replaced the sender's (core/raft/types/successor.h).
  bool replaced = false;
  bool lacks_only_entries = false;  // as in raft::StartRefusal
};

// Called on the loop's thread. Each function may call the transport, including its close().
class PeerTransportHandler {
 public:
  virtual ~PeerTransportHandler() = default;

  // A message arrived. It is for this server, of its cluster, and from the sender that it names.
  virtual void on_message(raft::Message message) = 0;
  // An incoming connection could not be accepted.
  virtual void on_accept_failed(const Error& error) = 0;
  // An attempt to connect failed. The transport keeps trying.
  virtual void on_connect_failed(const raft::ServerId& peer, const Error& error) = 0;
  // The peer's host has refused a connection, and this server has none to the peer.
  virtual void on_connection_refused(const raft::ServerId& /*peer*/) {}
  // An outgoing connection broke after messages were sent over it: they may be lost.
  virtual void on_peer_unreachable(const raft::ServerId& peer) = 0;
  // A connection to or from the peer was given up, because this server's data did not get through.
  virtual void on_timed_out(const raft::ServerId& /*peer*/) {}
  // Returns why messages from this server are refused; nullopt if they are accepted. The server
  // meant to reach `receiver`.
  virtual std::optional<PeerRefusal> refuse(const PeerHello& hello,
                                            const raft::ServerId& receiver) = 0;
  // For a peer whose certificate names no id: returns the addresses that this server has recorded
  // for the id.
  virtual std::vector<std::string> recorded_addresses(const raft::ServerId& /*peer*/) { return {}; }
  // Such a peer's certificate fits none of them. Returns the refusal if the server that it
  // claims to be was removed.
  virtual std::optional<PeerRefusal> on_unrecorded(const PeerHello& /*hello*/) {
    return std::nullopt;
  }
  // A server that `refuse` accepted has connected, or this connection has ended.
  virtual void on_connected(const PeerHello& hello) = 0;
  virtual void on_disconnected(const PeerHello& hello) = 0;
  // The peer, a member of our cluster, says that this process may not act as the member that it
  // claims to be.
  virtual void on_start_refused(const PeerHello& peer, raft::StartRefusal refusal) = 0;
  // The peer refuses messages from this server, or is not the server that was expected. The
  // transport tries again later.
  virtual void on_refused(const raft::ServerId& peer, const std::string& reason) = 0;
  // The peer, a member of our cluster, says that the configuration of this index removed us.
  virtual void on_removed(const PeerHello& peer, raft::Index configuration_index) = 0;
  // The server at `address` says that its cluster has replaced ours.
  virtual void on_cluster_replaced(const std::string& address) = 0;
  // A connection from `address` was cut off because it broke the protocol or its limits.
  virtual void on_cut_off(const std::string& address, const std::string& reason) = 0;
  // Returns the answer to a message of the bootstrap protocol.
  virtual Bytes on_founding_message(const Bytes& message) = 0;
  // A server asks to join, or to have its new address registered. Call `reply` once. It does
  // nothing after that, or when the connection is gone.
  virtual void on_join_message(const Bytes& message, std::function<void(Bytes)> reply) = 0;
  // Returns what any server may know about this one.
  virtual Standing standing() { return OtherStanding::kEmpty; }
  // A damaged member asks for data. Its certificate fits its id. `reply` is as above.
  virtual void on_repair_question(const repair::Question& /*question*/,
                                  const std::function<void(const repair::Answer&)>& reply) {
    reply({.refusal = "it takes no part in repairs"});
  }
};

// What a server already has when it asks for a report.
struct PeerQuestion {
  std::uint64_t from_event = 0;        // the id of the first event that it lacks
  std::uint64_t passwords_digest = 0;  // zero: it wants no passwords
};

// What a server tells its peers: for their diagnosis, the bodies of some HTTP answers; how to
// recognise the passwords that it has verified; and what it knows about backups.
struct PeerReport {
  std::string status{};
  std::string members{};
  std::string readiness{};  // empty if the server is ready
  std::string events{};
  std::string passwords{};
  std::string clients{};
  std::string backups{};
};

class PeerReporter {
 public:
  virtual ~PeerReporter() = default;
  virtual PeerReport own_report(const PeerQuestion& question) = 0;
  // Takes a peer's answer.
  virtual void on_report(const raft::ServerId& peer, const std::optional<PeerReport>& report) = 0;
};

// This server's identity in its cluster.
struct PeerMembership {
  raft::ClusterId cluster_id;
  raft::ServerStart start;
  std::string address;
  bool requires_tls = false;

  const raft::Peer& self() const { return start.peer; }
};

// The messages between this server and one other.
struct PeerTraffic {
  std::uint64_t sent_bytes = 0;
  std::uint64_t received_bytes = 0;
  std::uint64_t unsent_count = 0;  // dropped for lack of a connection, or of room
  // These two are by the steady clock.
  RecentPeaks round_trips{};
  std::optional<Instant> lost_at{};  // when the connection last broke
};

// What the parts of a transport share. Must outlive them.
struct PeerContext {
  KjEventPort& port;
  const PeerTransportOptions options;
  PeerTransportHandler& handler;
  Random random;
  std::optional<PeerMembership> membership{};
  TlsPolicy tls{};
  PeerReporter* reporter = nullptr;
  PeerRecords* records = nullptr;
  // Tells the transport that a member has connected.
  std::function<void(const PeerHello&)> welcomed{};
  // Tells the transport that a connection to this address was refused.
  std::function<void(const std::string&)> refused{};
  // Servers that do not know this feature level are refused.
  std::uint64_t required_level = kv::kOldestPeerLevel;
  HandleCount open_handles{};
  // Each attempt to connect asks DNS again, since the peer may have moved.
  NameCache names{200ms};
  // While this is set, the only calls in either direction are those for a standing. They carry no
  // data, and without them two clusters could not notice each other (split_watch.h).
  bool is_shut = false;
  // Set by close(). The handler is not called after that.
  bool closing = false;
  // Of each server to which this one has had a link.
  std::map<raft::ServerId, PeerTraffic> traffic{};
  // All incoming connections, the oldest first.
  std::vector<PeerReception*> receptions{};
  // nullopt: all peers are dialled as `tls` says.
  std::optional<PeerSchemes> schemes{};
  bool has_dialled_without_usages = false;
};

}  // namespace anchor::io
