#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/loop/loop_handles.h"
#include "io/peer/kj_event_port.h"
#include "io/peer/peer_transport.h"
#include "io/storage/data_directory.h"
#include "server/access/peer_port_consent.h"
#include "server/clients/http_service.h"
#include "server/diagnosis/recorder/recorder.h"
#include "server/diagnosis/recorder/sampler.h"
#include "server/discovery/address_change.h"
#include "server/discovery/peer_admission.h"
#include "server/node/node.h"
#include "server/node/quota_check.h"
#include "server/options/options.h"
#include "server/process/connection_log.h"
#include "server/process/lifecycle.h"
#include "server/process/server_log.h"
#include "server/process/service_manager.h"
#include "server/process/shutdown.h"
#include "server/process/signals.h"
#include "server/process/turns.h"
#include "server/server_tls.h"
#include "server/start/phase.h"
#include "server/start/start_up.h"
#include "server/start/unconfirmed_commit.h"

namespace anchor::server {

// The server process: owns the event loop, and connects the parts that run on it.
class Server {
 public:
  // All references must outlive the server.
  Server(const Options& options, StartUp start_up, MemoryWatch& memory, Log& log);

  // Runs the server until a signal ends it. Calls `listening` once peers and clients can connect.
  // Returns false if it cannot listen, after printing why.
  bool run(const std::function<void()>& listening);
  // Returns whether run() has ended so that a new start can repair the data directory.
  bool starts_again() const { return starts_again_; }

 private:
  PeerAdmission::Handlers peer_handlers();
  ClientPort::Options client_port_options();
  HttpService::Handlers client_handlers();
  Node::Handlers node_handlers();
  Sampler::Handlers sampler_handlers();
  Shutdown::Steps shutdown_steps();

  bool listen();
  Result<void> open_ports();
  void handle_signals();
  void begin();
  void begin_record();
  bool turn();
  void tick();
  void reload();
  bool can_serve() const;
  std::vector<HealthCheck> health() const;
  std::vector<monitor::Warning> warnings() const;
  monitor::Repairs repairs() const;

  // --- Becoming a member ---
  PhaseContext phase_context();
  void advance_phase();
  void become_member(ResumeMember member);
  bool ask_again(const std::string& refusal);

  // --- Shutdown ---
  bool hand_over(Shutdown::Done done);
  void close();
  void abandon_phase();

  const Options& options_;
  const std::string id_;
  const std::vector<start::MemberStep> member_steps_;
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
  PeerPortConsent consent_{options_, directory_, log_,
                           std::bind_front(&io::PeerTransport::set_shut, &transport_)};
  // The server has either a phase, or the other three.
  std::unique_ptr<Phase> phase_;
  std::unique_ptr<Node> node_;
  std::unique_ptr<AddressChange> addresses_;
  std::optional<UnconfirmedCommit> unconfirmed_;
  bool starts_again_ = false;
  std::optional<RecordKeeper> record_;  // empty if the record is off, or has not begun
  Sampler sampler_{loop_.get(), clients_, memory_, log_, sampler_handlers()};
  Turns turns_;
  io::Timer tick_timer_;
  Shutdown shutdown_;
  Lifecycle lifecycle_{options_, service_manager_, shutdown_, log_};
  io::Timer phase_limit_{loop_.get(), [this] { abandon_phase(); }};
  std::optional<Signals> signals_;  // from listening until closing
};

}  // namespace anchor::server
