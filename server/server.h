#pragma once

#include <uv.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/monitor/duration_histogram.h"
#include "io/peer/kj_event_port.h"
#include "io/peer/peer_transport.h"
#include "io/storage/data_directory.h"
#include "server/access/certificate_files.h"
#include "server/api/status_routes.h"
#include "server/clients/http_service.h"
#include "server/discovery/founder.h"
#include "server/discovery/joiner.h"
#include "server/discovery/peer_finder.h"
#include "server/discovery/start_up.h"
#include "server/node/node.h"
#include "server/options/options.h"
#include "server/process/server_log.h"
#include "server/process/service_manager.h"

namespace anchor::server {

// The server process: owns the event loop and everything that runs on it. With an empty data
// directory it starts as a founder or a joiner. Then it runs a node, until it drains and exits.
class Server final : public io::PeerTransportHandler {
 public:
  Server(const Options& options, StartUp start_up, CertificateFiles certificates,
         MemoryWatch& memory, Log& log);
  ~Server() override;

  // Runs the server until a signal ends it. Calls `listening` once peers and clients can connect.
  // Returns the exit code.
  int run(const std::function<void()>& listening);

 private:
  // Returns the server that owns the libuv handle.
  static Server* of(const void* handle) {
    return static_cast<Server*>(static_cast<const uv_handle_t*>(handle)->data);
  }

  // --- From peers ---
  void on_message(raft::Message message) override;
  void on_accept_failed(const Error& error) override;
  void on_connections_full();
  void on_connect_failed(const raft::ServerId& peer, const Error& error) override;
  void on_peer_unreachable(const raft::ServerId& peer) override;
  std::optional<io::PeerRefusal> refuse(const io::PeerHello& hello,
                                        const raft::ServerId& receiver) override;
  void on_connected(const io::PeerHello& hello) override;
  void on_disconnected(const io::PeerHello& hello) override;
  void on_start_refused(const io::PeerHello& peer, raft::StartRefusal refusal) override;
  void on_refused(const raft::ServerId& peer, const std::string& reason) override;
  void on_removed(const io::PeerHello& peer, raft::Index configuration_index) override;
  void on_cluster_replaced(const std::string& address) override;
  void on_cut_off(const std::string& address, const std::string& reason) override;
  Bytes on_founding_message(const Bytes& message) override;
  void on_join_message(const Bytes& message, std::function<void(Bytes)> reply) override;

  // --- For clients ---
  ClientPort::Options client_port_options();
  std::vector<HealthCheck> health() const;
  std::optional<NodeStatus::Tls> tls_status();

  // --- Certificates ---
  void watch_certificates();
  void reload_certificates(bool requested);
  void use_certificates();

  bool listen();
  void begin();
  void become_founder(FoundCluster beginning);
  void become_joiner(JoinCluster beginning);
  void become_member(io::OpenedLogStore opened);
  void look_for_members();
  void finish_founding();
  void finish_joining();
  void register_address();
  void watch_signals();
  void turn();
  void tick();
  Instant loop_now() const { return Instant(std::chrono::milliseconds(uv_now(&loop_))); }
  // Refuses a member of another cluster that takes this server for one of its members.
  io::PeerRefusal refuse_stranger(const io::PeerHello& hello);
  void report_cut_offs();
  void warn_once(const raft::ServerId& peer, const std::string& trouble);

  void on_signal(int signal);
  void on_hangup();
  void end_or_reload();
  void reload();
  // Begins the shutdown: refuses new requests, but keeps listening for a grace period.
  void begin_drain();
  void hand_over();
  void end_grace();
  void stop_listening();
  // Ends the process once the requests in flight are answered, or after a timeout.
  void drain();
  void close_all();
  // Logs the message and exits without draining: nothing that follows could be trusted.
  [[noreturn]] void fail(int code, const std::string& message);

  const Options options_;
  const std::string id_;
  MemoryWatch& memory_;
  Log& log_;
  LogLimit cut_offs_;
  LogLimit accept_failures_;
  LogLimit full_warnings_;
  LogLimit strangers_;
  const std::size_t descriptor_limit_;
  const std::size_t io_threads_;
  uv_loop_t loop_{};
  io::DataDirectory directory_;
  CertificateFiles certificates_;
  std::optional<Beginning> beginning_;

  std::optional<io::KjEventPort> port_;
  std::optional<io::PeerTransport> transport_;
  std::optional<HttpService> clients_;
  io::DurationHistogram loop_lag_;
  Instant looked_at_;  // when the loop last finished polling for events
  std::unique_ptr<Founder> founder_;
  // Set for a server that is not a member yet, or that registers its new address.
  std::unique_ptr<Joiner> joiner_;
  std::unique_ptr<Node> node_;
  // Set for a member with `--peers`.
  std::unique_ptr<PeerFinder> finder_;
  // Results of the founder and the joiner, until turn() handles them.
  std::optional<FoundingProposal> founded_;
  std::optional<Joined> joined_;

  uv_prepare_t prepare_{};
  uv_check_t check_{};
  uv_idle_t again_{};
  uv_signal_t terminate_{};
  uv_signal_t interrupt_{};
  uv_signal_t hangup_{};
  uv_timer_t drain_timer_{};
  uv_timer_t certificate_timer_{};
  uv_timer_t tick_timer_{};
  ServiceManager service_manager_;
  bool draining_ = false;
  // When a member first and last refused this process because another one runs with its id.
  struct DuplicateSeen {
    Instant first;
    Instant last;
  };
  std::optional<DuplicateSeen> duplicate_;
  // The newest connection from a member of another cluster that takes this server for one of its
  // members: what the operator should do about it, and when it was made.
  static constexpr Duration kStrangerPeriod = 60s;
  struct StrangerSeen {
    std::string advice;
    Instant last;
  };
  std::optional<StrangerSeen> stranger_;
  // Set once this server has stopped taking part, because another cluster has replaced its own.
  struct Replaced {
    std::string advice;
    Instant exit_at;
  };
  std::optional<Replaced> replaced_;
  // Whether this server is transferring its leadership because it shuts down.
  bool handing_over_ = false;
  // Whether the grace period is over, and only that transfer delays stop_listening().
  bool grace_over_ = false;
  // The last problem logged for each peer. A retry that fails for the same reason is not logged.
  std::map<raft::ServerId, std::string> last_troubles_;
};

}  // namespace anchor::server
