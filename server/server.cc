#include "server/server.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <iostream>
#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "io/loop/uv_support.h"
#include "io/net/host_port.h"
#include "server/discovery/lone_server.h"
#include "server/node/replica_sizes.h"
#include "server/options/usable_cores.h"
#include "server/options/version.h"
#include "server/process/descriptors.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

using io::as_uv_handle;

// Limits for log lines about connections that were cut off: clients can cause any number of them.
constexpr std::uint64_t kCutOffLines = 20;
constexpr Duration kCutOffPeriod = 10s;
constexpr Duration kAcceptFailurePeriod = 60s;

WebOrigins web_origins_of(const Options& options) {
  const auto own = io::parse_host_port(options.http_advertise);
  return {options.cors_origins, own ? own->host : ""};
}

// Carries out --accept-older-copies and --forget-contradiction.
Result<void> forget_other_histories(const Options& options, io::OpenedLogStore& opened, Log& log) {
  if (!options.accept_older_copies && !options.forget_contradiction) return {};
  raft::Recovered& recovered = opened.recovered;
  recovered.member_records.clear();
  if (options.forget_contradiction) recovered.contradicted = false;
  log.warn(std::string(options.forget_contradiction ? "--forget-contradiction"
                                                    : "--accept-older-copies") +
           " turns off a protection against lost writes: remove it before the next start");
  const raft::PersistBatch batch{
      .id = {}, .member_records = recovered.member_records, .contradicted = recovered.contradicted};
  return opened.store->commit(std::span(&batch, 1));
}

// Logs what the server has found in its data directory.
void log_recovery(const io::OpenedLogStore& opened, Log& log) {
  const auto& recovered = opened.recovered;
  Fields fields;
  fields.add("boot", recovered.boot.value());
  fields.add("term", recovered.hard_state.term.value());
  fields.add("entries", recovered.last_index() - recovered.base.index);
  if (!recovered.snapshots.empty()) {
    fields.add("snapshot", recovered.snapshots.back().position.index.value());
  }
  log.info("member of a cluster", fields);
  for (const storage::DamagedSnapshot& damaged : opened.damaged_snapshots) {
    log.warn("a snapshot is damaged; using an older one: " + damaged.name + ": " + damaged.reason);
  }
  if (opened.failed_commit) {
    log.warn(
        "the last write to raft.db before this start failed: check the disk; no acknowledged "
        "write is lost");
  }
  if (recovered.contradicted) {
    log.error(
        "not serving: before this start, a leader's log contradicted writes that this server has "
        "committed. " +
            std::string(raft::kContradictionAdvice),
        Fields().add("event", log_event::kHistoryContradicts));
  }
}

}  // namespace

Server::Server(const Options& options, StartUp start_up, CertificateFiles certificates,
               MemoryWatch& memory, Log& log)
    : options_(options),
      id_(start_up.id),
      memory_(memory),
      log_(log),
      cut_offs_(kCutOffLines, kCutOffPeriod),
      accept_failures_(1, kAcceptFailurePeriod),
      full_warnings_(1, kAcceptFailurePeriod),
      strangers_(1, kStrangerPeriod),
      descriptor_limit_(raise_descriptor_limit()),
      io_threads_(std::min(options.io_threads.value_or(default_io_threads()),
                           most_io_threads(descriptor_limit_))),
      directory_(std::move(start_up.directory)),
      certificates_(std::move(certificates)),
      beginning_(std::move(start_up.beginning)) {
  ANCHOR_ASSERT(uv_loop_init(&loop_) == 0);
  port_.emplace(&loop_);
  transport_.emplace(*port_, io::PeerTransportOptions{.seed = fresh_seed()}, *this);
  clients_.emplace(
      &loop_, client_port_options(), options, id_, log_,
      HttpService::Handlers{
          .health = [this] { return health(); },
          .collect =
              [this](Metrics& metrics) {
                metrics
                    .histogram("loop_lag_seconds",
                               "time for which the event loop was busy before it checked for new "
                               "input")
                    .add(loop_lag_);
                certificates_.collect(metrics);
              },
          .tls = [this] { return tls_status(); }});
  uv_prepare_init(&loop_, &prepare_);
  uv_check_init(&loop_, &check_);
  uv_idle_init(&loop_, &again_);
  uv_signal_init(&loop_, &terminate_);
  uv_signal_init(&loop_, &interrupt_);
  uv_signal_init(&loop_, &hangup_);
  uv_timer_init(&loop_, &drain_timer_);
  uv_timer_init(&loop_, &certificate_timer_);
  uv_timer_init(&loop_, &tick_timer_);
  for (uv_handle_t* handle :
       {as_uv_handle(prepare_), as_uv_handle(check_), as_uv_handle(again_),
        as_uv_handle(terminate_), as_uv_handle(interrupt_), as_uv_handle(hangup_),
        as_uv_handle(certificate_timer_), as_uv_handle(tick_timer_), as_uv_handle(drain_timer_)}) {
    handle->data = this;
  }
}

Server::~Server() = default;

ClientPort::Options Server::client_port_options() {
  return {.io_threads = io_threads_,
          .http = {.limits = {.large_body_prefix = etcd::kGatewayPrefix,
                              .large_body_bytes = etcd::kGatewayBodyBytes,
                              .idle_timeout = options_.http_idle_timeout},
                   .connection_count = http_connection_count(descriptor_limit_, io_threads_),
                   .accept_failed = [this](const Error& error) { on_accept_failed(error); },
                   .full = [this] { on_connections_full(); },
                   .tls_refused = std::bind_front(&Server::on_cut_off, this)},
          .web_origins = web_origins_of(options_),
          .slow_request = options_.slow_request};
}

int Server::run(const std::function<void()>& listening) {
  looked_at_ = boottime_now();
  uv_prepare_start(&prepare_, [](uv_prepare_t* handle) {
    Server& server = *Server::of(handle);
    server.turn();
    server.loop_lag_.add(boottime_now() - server.looked_at_);
  });
  uv_check_start(&check_, [](uv_check_t* handle) {
    Server& server = *Server::of(handle);
    server.looked_at_ = boottime_now();
    server.turn();
  });
  const bool listens = listen();
  if (listens) {
    if (listening) listening();
    begin();
    uv_timer_start(
        &tick_timer_, [](uv_timer_t* timer) { Server::of(timer)->tick(); }, 0,
        ceil_ms(ClusterMonitor::kTickInterval));
    ServiceManager::ready();
  } else {
    close_all();
  }
  uv_run(&loop_, UV_RUN_DEFAULT);
  // All handles are closed. The parts are destroyed in the order of their dependencies.
  node_.reset();
  founder_.reset();
  joiner_.reset();
  finder_.reset();
  clients_.reset();
  transport_.reset();
  port_.reset();
  ANCHOR_ASSERT(uv_loop_close(&loop_) == 0);
  if (!listens) return kExitFailed;
  log_.info("stopped");
  return 0;
}

void Server::begin() {
  watch_signals();
  watch_certificates();
  Beginning beginning = std::move(*std::exchange(beginning_, std::nullopt));
  if (auto* resume = std::get_if<ResumeMember>(&beginning)) {
    become_member(std::move(resume->opened));
    register_address();
  } else if (auto* join = std::get_if<JoinCluster>(&beginning)) {
    become_joiner(std::move(*join));
  } else {
    become_founder(std::move(std::get<FoundCluster>(beginning)));
  }
}

bool Server::listen() {
  const auto complain = [&](const char* flag, const Error& error) {
    std::cerr << "anchor: " << flag << ": " << error.message << '\n';
    return false;
  };
  if (auto listening = transport_->listen(options_.listen, options_.port); !listening) {
    return complain("--port", listening.error());
  }
  if (auto listening = clients_->http().listen(options_.http_listen, options_.http_port);
      !listening) {
    return complain("--http-port", listening.error());
  }
  if (options_.etcd_port != 0) {
    auto listening = clients_->http().listen(options_.http_listen, options_.etcd_port, true);
    if (!listening) return complain("--etcd-port", listening.error());
  }
  Fields fields;
  fields.add("version", version());
  fields.add("dir", directory_.path());
  fields.add("peer_address", options_.advertise);
  fields.add("http_address", options_.http_advertise);
  fields.add("io_threads", io_threads_);
  log_.info("started", fields);
  if (io_threads_ < options_.io_threads.value_or(0)) {
    log_.warn("too few file descriptors for --io-threads: using " + std::to_string(io_threads_) +
              " threads; " + kMoreDescriptors);
  }
  return true;
}

// --- Certificates ---

// Requires: the loop has not run yet, so no connection has been accepted.
void Server::watch_certificates() {
  if (!options_.tls.enabled()) return;
  use_certificates();
  certificates_.warn_of_missing_hosts(log_);
  if (options_.tls.transition)
    log_.warn(
        "--tls-transition accepts plain connections: remove it when all servers and clients use "
        "TLS");
  uv_timer_start(
      &certificate_timer_, [](uv_timer_t* timer) { Server::of(timer)->reload_certificates(false); },
      0, ceil_ms(CertificateFiles::kCheckInterval));
}

void Server::reload_certificates(bool requested) {
  if (certificates_.reload(log_, requested)) use_certificates();
  certificates_.warn_of_expiry(log_, loop_now());
}

void Server::use_certificates() {
  transport_->set_tls(certificates_.for_peers());
  clients_->http().set_tls(certificates_.for_clients());
}

std::optional<NodeStatus::Tls> Server::tls_status() {
  constexpr std::size_t kListedClients = 100;
  if (!options_.tls.enabled()) return std::nullopt;
  return NodeStatus::Tls{options_.tls.transition, transport_->plain_peers(),
                         clients_->http().plain_hosts(kListedClients)};
}

// --- Founder, joiner and member ---

void Server::become_founder(FoundCluster beginning) {
  founder_ = std::make_unique<Founder>(
      &loop_, std::move(beginning), directory_, *transport_, log_,
      Founder::Handlers{
          // Left to turn(), since the founder is still running.
          .founded = [this](const FoundingProposal& proposal) { founded_ = proposal; },
          .must_join =
              [this] {
                auto joining = begin_joining(options_, directory_);
                if (!joining)
                  fail(joining.error().code, std::string(trimmed(joining.error().text)));
                become_joiner(std::move(*joining));
              },
          .exit = [this](int code, const std::string& message) { fail(code, message); }});
  founder_->start();
}

void Server::finish_founding() {
  const FoundingProposal proposal = *std::exchange(founded_, std::nullopt);
  auto opened = store_founder(directory_, id_, proposal);
  if (!opened) fail(kExitStorage, opened.error().message);
  log_.info("created a cluster with " + std::to_string(proposal.founders.size()) + " servers",
            Fields().add("feature_level", proposal.feature_level));
  if (proposal.founders.size() == 1) {
    log_.warn("this cluster has only one server: if its disk is lost, all data is lost");
  }
  become_member(std::move(*opened));
  // This server may have moved since it accepted the proposal.
  register_address();
  // The founder is destroyed at the end, since answers to its questions may still arrive.
  founder_->close();
}

void Server::become_joiner(JoinCluster beginning) {
  log_.info("asking to join the cluster of --peers");
  joiner_ = std::make_unique<Joiner>(
      &loop_, std::move(beginning.options), "joining", *transport_, log_,
      Joiner::Handlers{// Left to turn(), since the joiner is still running.
                       .joined = [this](const Joined& joined) { joined_ = joined; },
                       .rejected =
                           [this](const std::string& why) {
                             fail(kExitIdentity, why + ": run 'anchorctl member remove " + id_ +
                                                     "', then start this server again");
                           }});
  joiner_->start();
}

void Server::finish_joining() {
  const Joined joined = *std::exchange(joined_, std::nullopt);
  auto opened = store_joiner(directory_, joined);
  if (!opened) fail(kExitStorage, opened.error().message);
  log_.info("joined a cluster of " + std::to_string(joined.configuration->members.size()) +
            " servers");
  become_member(std::move(*opened));
  // Both are destroyed at the end, since answers to their questions may still arrive.
  joiner_->close();
  if (founder_) founder_->close();
}

// Registers this member's address if the other members may not know it. They cannot ask for it,
// since they look for this server at its old address.
void Server::register_address() {
  const raft::State& state = node_->raft().state();
  if (state.removed || state.registered_at(options_.advertise, options_.http_advertise)) return;
  log_.info("registering the address " + options_.advertise + " (HTTP: " + options_.http_advertise +
            ") with the cluster");
  Joining::Options moving{
      .request = {.cluster_id = state.cluster_id,
                  .request = raft::MoveServer{.member = state.self,
                                              .address = options_.advertise,
                                              .http_address = options_.http_advertise,
                                              .start_number = state.start.number},
                  .feature_level = kv::kFeatureLevel},
      .peers = {},
      .seed = fresh_seed()};
  for (const raft::Member& member : state.configuration().members) {
    if (member.id != state.self.id) moving.peers.push_back(member.address);
  }
  // Also ask at --peers, since the other members may have moved as well.
  for (const std::string& peer : options_.peers) {
    if (std::ranges::find(moving.peers, peer) == moving.peers.end() && peer != options_.advertise) {
      moving.peers.push_back(peer);
    }
  }
  // Also ask this server itself: it may be the only voter. Otherwise it hardly knows a leader yet.
  moving.peers.push_back(Joiner::kSelf);
  joiner_ = std::make_unique<Joiner>(
      &loop_, std::move(moving), "cannot register this server's address yet", *transport_, log_,
      Joiner::Handlers{.joined =
                           [this](const Joined&) {
                             log_.info("the cluster has registered this server's address");
                           },
                       .rejected =
                           [this](const std::string& why) {
                             log_.warn("cannot register this server's address: " + why);
                           },
                       .ask_self =
                           [this](JoinRequest request, std::function<void(JoinReply)> answered) {
                             node_->take(std::move(request), std::move(answered));
                           }});
  joiner_->start();
}

void Server::become_member(io::OpenedLogStore opened) {
  // Never zero, which stands for an older version without start numbers.
  opened.recovered.start_number = fresh_seed() | 1;
  if (const auto stored = forget_other_histories(options_, opened, log_); !stored)
    fail(kExitStorage, stored.error().message);
  log_recovery(opened, log_);
  if (opened.recovered.features.access_index != raft::Index() && !options_.tls.enabled()) {
    log_.warn(
        "access control is on, but without TLS anyone who reaches the peer port can read and "
        "change everything");
  }
  const Node::Options options{
      .replica = fitting_replica_options(options_, opened.recovered.features.level,
                                         memory_.budget(), log_),
      .scrub_interval = options_.scrub_interval,
      .disk_reserve_bytes = options_.disk_reserve_bytes,
      .directory = options_.dir,
      .advertise = options_.advertise};
  node_ = std::make_unique<Node>(
      &loop_, options, std::move(opened), *transport_, clients_->http(), memory_, log_,
      Node::Handlers{
          .disk_failed = [this](const Error& error) { fail(kExitStorage, error.message); },
          .memory_damaged =
              [this] {
                fail(kExitMemory,
                     "the data in memory is damaged: start the server again, and test the "
                     "machine's memory");
              },
          .denied = std::bind_front(&HttpService::deny, &*clients_)});
  clients_->set_node(*node_, *transport_);
  if (const auto warning = lone_server_warning(options_, node_->raft().configuration())) {
    log_.warn(*warning);
  }
  look_for_members();
}

// Starts to look for members at --peers. If all members have moved, none knows the others'
// addresses.
void Server::look_for_members() {
  std::vector<std::string> others = options_.peers;
  std::erase(others, options_.advertise);
  if (others.empty()) return;
  const raft::State& state = node_->raft().state();
  finder_ = std::make_unique<PeerFinder>(
      &loop_,
      PeerSearch::Options{.cluster_id = state.cluster_id,
                          .self = state.self.id,
                          .seed = fresh_seed(),
                          .patience = 2 * options_.election_timeout},
      PeerNames(others, log_), *transport_,
      PeerFinder::Handlers{
          .leader_known = [this] { return node_->raft().leader().has_value(); },
          .found =
              [this](const PeerSearch::Found& found) {
                node_->take_found(found.first, found.second);
              },
          .replaced = [this](const std::string& address) { on_cluster_replaced(address); }});
}

std::vector<HealthCheck> Server::health() const {
  std::vector<HealthCheck> checks;
  if (node_) {
    checks = node_->health();
    auto& member = *std::ranges::find(checks, "member", &HealthCheck::name);
    if (replaced_) member.failure = replaced_->advice;
    if (!member.failure) {
      member.failure = lone_server_warning(options_, node_->raft().configuration());
      const bool claimed = stranger_ && loop_now() - stranger_->last < kStrangerPeriod;
      if (!member.failure && claimed) member.failure = stranger_->advice;
      member.bearable = true;
    }
  } else {
    checks.push_back(
        {.name = "member",
         .failure = joiner_ ? "waiting to join a cluster" : "waiting to create a cluster"});
  }
  checks.push_back({.name = "shutdown"});
  if (draining_) checks.back().failure = "shutting down";
  return checks;
}

void Server::tick() {
  clients_->tick();
  if (const auto diagnosis = clients_->diagnosis())
    return service_manager_.alive(loop_now(), diagnosis->verdict());
  service_manager_.alive(loop_now(),
                         node_ ? "removed from the cluster" : *health().front().failure);
}

// Runs one turn of the loop: all inputs that have arrived form one step, and its output is sent.
void Server::turn() {
  port_->drain();
  if (founded_) finish_founding();
  if (joined_) finish_joining();
  if (node_) node_->turn();
  if (replaced_ && loop_now() >= replaced_->exit_at) fail(kExitIdentity, replaced_->advice);
  // A removed member cannot register its address.
  if (joiner_ && node_ && node_->removed()) joiner_->close();
  // Messages leave first, so that the other servers work while this one answers its clients.
  port_->drain();
  clients_->turn(loop_now());
  port_->drain();
  report_cut_offs();
  // If flush() made room for requests that waited in a connection, the next turn follows directly.
  const bool more = (node_ && node_->has_inputs()) || clients_->has_work();
  if (more && uv_is_closing(as_uv_handle(again_)) == 0) {
    uv_idle_start(&again_, [](uv_idle_t*) {});
  } else {
    uv_idle_stop(&again_);
  }
}

}  // namespace anchor::server
