#pragma once

#include <kj/async.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "core/raft/types/message.h"
#include "io/loop/uv_support.h"
#include "io/meters/duration_histogram.h"
#include "io/net/tcp_listener.h"
#include "io/peer/kj_event_port.h"
#include "io/peer/peer_context.h"

namespace anchor::io {

class GateConnection;
class PeerLink;
class PeerReception;

// Carries messages between servers. Each server dials connections of its own to every peer that it
// sends to, and dials again when they break. Messages may be lost, as Raft allows, but
// those that arrive over one connection are whole and in order. All happens on the loop's thread.
class PeerTransport final : private Flushable, private kj::TaskSet::ErrorHandler {
 public:
  // `port` and `handler` must outlive the transport.
  PeerTransport(KjEventPort& port, const PeerTransportOptions& options,
                PeerTransportHandler& handler);
  // Requires: closed.
  ~PeerTransport() noexcept override;

  // Starts to listen; port 0 picks a free port. Until join_cluster() only the bootstrap protocol is
  // served, and every handshake is refused. May be called for several addresses. With
  // `never_tls`, this address takes only plain connections, whatever set_tls() says.
  Result<void> listen(const std::string& host, std::uint16_t port, bool never_tls = false);
  // Does the same on a Unix socket.
  Result<void> listen_at(const std::string& path, bool never_tls);
  // Returns the first port that the transport listens on. Requires: listening.
  std::uint16_t port() const { return listeners_.front()->port(); }

  // Sets how new connections use TLS, and ends those whose certificates are revoked now. Requires:
  // whether certificates are required does not change after join_cluster().
  void set_tls(TlsPolicy policy);
  bool uses_tls() const { return context_.tls.context.has_value(); }
  // If this is set, it decides which peers are dialled with TLS. Open connections continue.
  std::optional<PeerSchemes>& schemes() { return context_.schemes; }
  // Returns whether the peer port of this member, which may be this server, is known to admit only
  // servers with verified certificates.
  bool requires_tls(const raft::Peer& member) const;
  // Returns the ids of the servers that have a plain connection from or to this one.
  std::set<std::string> plain_peers() const;
  // Returns those to which this server has a plain one, although its own port uses TLS or the URL
  // of the peer is https.
  std::vector<raft::ServerId> unexpectedly_plain_peers() const;
  // Returns the servers that are connected with host certificates without extended key usages.
  std::vector<raft::ServerId> peers_without_usages() const;
  // Returns whether a server that this one has dialled has ever presented such a certificate.
  bool has_dialled_without_usages() const { return context_.has_dialled_without_usages; }

  // Stops all messages from and to servers that do not know this feature level. Those below
  // kv::kOldestPeerLevel are always refused.
  void require_feature_level(std::uint64_t level);

  // Sets who this server is, and where others reach it. Call only once.
  void join_cluster(raft::ClusterId cluster_id, raft::ServerStart start, std::string address);
  // Returns the address that a connected peer gave as its own; null if the peer has no connection
  // to this server, or gave none. Valid until the port runs again.
  const std::string* address_said_by(const raft::Peer& peer) const;
  // Sets the addresses ("host:port") of all servers to send to; this server is left out. Links to
  // servers that are not listed are removed. Requires: joined.
  void set_peers(const std::map<raft::ServerId, std::string>& addresses);
  // Queues a message for `message.to`. It leaves at the end of the loop's turn, with all others for
  // the same peer. It is dropped if the receiver is not a peer. If too much waits for a peer, the
  // oldest messages are dropped. Requires: joined, and the message is from this server.
  void send(const raft::Message& message);
  // Returns whether the peer is connected, so that messages leave without delay.
  bool connected(const raft::ServerId& peer) const;
  // Returns how long messages took until the peer acknowledged them; null if it is not a peer.
  const DurationHistogram* round_trips(const raft::ServerId& peer) const;
  // As in PeerLink.
  std::optional<Instant> unanswered_since(const raft::ServerId& peer) const;

  const std::map<raft::ServerId, PeerTraffic>& traffic() const { return context_.traffic; }

  // Sets who makes and takes reports. It must live until close().
  void set_reporter(PeerReporter& reporter) { context_.reporter = &reporter; }
  // Asks a peer for its report, unless it is not connected or has not answered the last request.
  // Requires: a reporter is set.
  void ask_for_report(const raft::ServerId& peer, const PeerQuestion& question);
  // These two do the same for condensed records. The second returns whether the peer is connected.
  void set_records(PeerRecords& records) { context_.records = &records; }
  bool ask_for_record(const raft::ServerId& peer, const RecordQuestion& question);

  // Sends a message of the bootstrap protocol to the server at `address` ("host:port"). Calls
  // `answered` once, unless the transport is closed first.
  void call_found(const std::string& address, Bytes message, Duration timeout,
                  std::function<void(Result<Bytes>)> answered);

  // Does the same with a request to join the cluster of that server (core/discovery/joining.h).
  void call_join(const std::string& address, Bytes message, Duration timeout,
                 std::function<void(Result<Bytes>)> answered);

  // Does the same with the question of a damaged member (core/repair/repair_messages.h). Successive
  // questions to an address share a connection, because a new one starts slowly on a long link.
  void call_repair(const std::string& address, Bytes message, Duration timeout,
                   std::function<void(Result<Bytes>)> answered);

  // Does the same to ask for the server's standing.
  void call_standing(const std::string& address, Duration timeout,
                     std::function<void(Result<Standing>)> answered);

  // Ends the connections of the senders for which `unwelcome` returns true. They dial again and are
  // told why they are refused.
  void end_connections(const std::function<bool(const PeerHello&)>& unwelcome);

  // See PeerContext::is_shut. Requires: no link has connected yet, if `is_shut` is true.
  void set_shut(bool is_shut);
  // Returns the peers of whose large messages more bytes have arrived since the last call.
  std::vector<raft::ServerId> take_growing_messages();

  // Ends all connections. After this only `closed` is called, when the loop holds no handle of the
  // transport.
  void close(std::function<void()> closed);

 private:
  // The connection that brought the last answer for a repair.
  struct KeptConnection {
    std::string address;
    std::uint64_t answered_ms = 0;
    kj::Own<GateConnection> connection;
  };

  // Returns null unless the kept connection is to this address, and was used a moment ago.
  kj::Own<GateConnection> take_kept(const std::string& address);
  template <typename Ask>
  void call(const std::string& address, Bytes message, Duration timeout,
            std::function<void(Result<Bytes>)> answered, const Ask& ask, bool while_shut = false);
  TcpListener::Handlers listener_handlers(bool never_tls);
  Result<void> keep(Result<std::unique_ptr<TcpListener>> listener, bool never_tls);
  bool admits_only_certified() const;
  void accept(const TcpAccept& into, bool never_tls);
  bool make_room();
  void flush() override;
  void taskFailed(kj::Exception&& exception) override;

  PeerContext context_;
  std::vector<std::unique_ptr<TcpListener>> listeners_;
  bool has_plain_listener_ = false;

  std::map<raft::ServerId, std::unique_ptr<PeerLink>> links_;
  // Removed links, until they can be destroyed where none of their promises runs.
  std::vector<std::unique_ptr<PeerLink>> removed_links_;

  std::optional<KeptConnection> kept_;
  // Incoming connections, and calls that need no handshake; empty once closed.
  std::optional<kj::TaskSet> tasks_;
  std::function<void()> closed_;
};

}  // namespace anchor::io
