#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "io/loop/loop_handles.h"
#include "io/peer/kj_event_port.h"
#include "io/peer/peer_transport.h"
#include "io/storage/data_directory.h"
#include "server/clients/http_service.h"
#include "server/discovery/address_change.h"
#include "server/discovery/joiner.h"
#include "server/discovery/peer_admission.h"
#include "server/node/node.h"
#include "server/node/quota_check.h"
#include "server/options/options.h"
#include "server/process/connection_log.h"
#include "server/process/server_log.h"
#include "server/process/service_manager.h"
#include "server/process/shutdown.h"
#include "server/process/signals.h"
#include "server/process/turns.h"
#include "server/server_tls.h"
#include "server/start/founder.h"
#include "server/start/repairer.h"
#include "server/start/start_up.h"
#include "server/start/takeover_phase.h"

namespace anchor::server {

// The server process: owns the event loop, and connects the parts that run on it.
class Server {
 public:
  // All references must outlive the server.
  Server(const Options& options, StartUp start_up, MemoryWatch& memory, Log& log);

  // Runs the server until a signal ends it. Calls `listening` once peers and clients can connect.
  // Returns false if it cannot listen, after printing why.
  bool run(const std::function<void()>& listening);

 private:
  // With an empty data directory, a server is first a founder or a joiner, and with a damaged one
  // a repairer. etcd's directory and --force-new-cluster have phases too. The results wait for
  // turn(), since they arrive while these are running.
  struct AsFounder {
    std::unique_ptr<Founder> founder{};
    std::optional<FoundingProposal> founded{};
    bool must_join = false;
  };
  struct AsJoiner {
    std::unique_ptr<Joiner> joiner{};
    std::optional<Joined> joined{};
  };
  struct AsRepairer {
    std::unique_ptr<Repairer> repairer{};
  };
  using InTakeover = std::unique_ptr<TakeoverPhase>;
  using InRecovery = std::unique_ptr<ForcedRecovery>;
  struct AsMember {
    std::unique_ptr<Node> node{};
    std::unique_ptr<AddressChange> addresses{};
  };
  using Phase =
      std::variant<Beginning, AsFounder, AsJoiner, AsRepairer, InTakeover, InRecovery, AsMember>;

  // Returns null unless this server is a member.
  Node* node() const;
  ClientPort::Options client_port_options();
  HttpService::Handlers client_handlers();
  Node::Handlers node_handlers();
  Shutdown::Steps shutdown_steps();

  bool listen();
  Result<void> open_ports();
  void begin();
  bool turn();
  void tick();
  void reload();
  void follow_etcd_lifecycle();
  std::vector<HealthCheck> health() const;
  std::vector<monitor::Warning> warnings() const;
  NodeStatus::Repairs repairs() const;
  std::optional<std::string> takeover_progress() const;

  // --- Phases ---
  void become_founder(FoundCluster beginning);
  // Returns whether only an operator may add this server to a cluster, or change its address.
  bool is_placed_by_operator() const;
  void become_joiner(JoinCluster beginning);
  void become_repairer(RepairMember beginning);
  AsMember& become_member(io::OpenedLogStore opened);
  void advance_phase();
  void advance_from_etcd();
  void join_instead();
  Standing standing() const;
  Bytes answer_founder(const Bytes& message);
  // Returns whether the server is on its way to a cluster whose settings it does not know.
  bool is_new() const;

  // --- Shutdown ---
  bool hand_over(Shutdown::Done done);
  void close();

  const Options& options_;
  const std::string id_;
  MemoryWatch& memory_;
  Log& log_;
  const std::size_t descriptor_limit_;
  const std::size_t io_threads_;
  io::DataDirectory directory_;
  ServiceManager service_manager_;
  QuotaCheck quota_{options_};
  RepairHistory history_{directory_.path()};

  // Each part is destroyed before those above it, which it may use.
  io::EventLoop loop_;
  ConnectionLog connection_log_{loop_.get(), log_};
  PeerAdmission admission_;
  io::KjEventPort port_{loop_.get()};
  io::PeerTransport transport_;
  HttpService clients_;
  ServerTls tls_;
  Phase phase_;
  Turns turns_;
  io::Timer tick_timer_;
  Shutdown shutdown_;
  std::optional<Signals> signals_;  // from listening until closing
};

}  // namespace anchor::server
