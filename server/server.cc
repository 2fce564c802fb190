#include "server/server.h"

#include <algorithm>
#include <csignal>
#include <iostream>
#include <iterator>
#include <utility>

#include "core/base/program_version.h"
#include "core/raft/waits.h"
#include "io/diagnosis/record/record_files.h"
#include "io/net/host_port.h"
#include "server/access/root_token.h"
#include "server/access/tls_warnings.h"
#include "server/discovery/lone_server.h"
#include "server/node/replica_sizes.h"
#include "server/options/own_hosts.h"
#include "server/options/usable_cores.h"
#include "server/process/descriptors.h"
#include "server/process/exit_codes.h"
#include "server/process/system.h"
#include "server/process/warnings.h"
#include "server/start/member_files.h"
#include "server/start/ports.h"
#include "server/start/start_errors.h"

namespace anchor::server {
namespace {

// The time for which a stop waits for a phase's work on the disk, which may take minutes.
constexpr Duration kPhaseEndsWithin = 500ms;

io::HostRule host_rule_of(const Options& options) {
  using enum io::HostRule::Scope;
  if (options.host_whitelist.empty()) return {kLoopbackWithoutUsers, own_hosts(options)};
  if (options.as_etcd) return {kAllRequests, options.host_whitelist};
  return {kAllConnections, own_hosts(options)};
}

}  // namespace

Server::Server(const Options& options, StartUp start_up, MemoryWatch& memory, Log& log)
    : options_(options),
      id_(start_up.id),
      member_steps_(std::move(start_up.member_steps)),
      memory_(memory),
      log_(log),
      descriptor_limit_(raise_descriptor_limit()),
      io_threads_(std::min(options.io_threads.value_or(default_io_threads()),
                           most_io_threads(descriptor_limit_))),
      directory_(std::move(start_up.directory)),
      admission_(loop_.get(), options, id_, log, connection_log_, peer_handlers()),
      transport_(port_, {.seed = fresh_seed()}, admission_),
      clients_(loop_.get(), client_port_options(), options, id_, log, client_handlers()),
      tls_(loop_.get(), std::move(start_up.certificates), options, transport_, clients_.http(),
           log),
      phase_(phase_before(std::move(start_up.beginning), phase_context())),
      turns_(loop_.get(), [this] { return turn(); }),
      tick_timer_(loop_.get(), [this] { tick(); }),
      shutdown_(loop_.get(), {}, shutdown_steps()) {}

PeerAdmission::Handlers Server::peer_handlers() {
  return {
      .answer_founder = [this](const Bytes& request) { return phase_->answer_founder(request); },
      .answer_repair = [this](const auto& question,
                              const auto& reply) { phase_->answer_repair(question, reply); },
      .standing = [this] { return phase_->standing(); },
      .members = [this] { return phase_ ? phase_->members() : nullptr; },
      .outdated = [this](const auto& refusal) { return ask_again(refusal); },
      .shuts_down = [this] { return shutdown_.begun(); },
      .accepts_hosts = [this] { return tls_.certificates().accepts_hosts(); }};
}

ClientPort::Options Server::client_port_options() {
  const auto own = io::parse_host_port(options_.http_advertise);
  return {
      .io_threads = io_threads_,
      .http = {.limits = {.large_body_prefix = etcd::kGatewayPrefix,
                          .large_body_bytes = etcd::kGatewayBodyBytes,
                          .idle_timeout = options_.http_idle_timeout},
               .connection_count = http_connection_count(descriptor_limit_, io_threads_),
               .accept_failed = std::bind_front(&ConnectionLog::accept_failed, &connection_log_),
               .full =
                   [this] { connection_log_.full(describe_full(descriptor_limit_, io_threads_)); },
               .tls_refused = std::bind_front(&ConnectionLog::cut_off, &connection_log_),
               .hosts = host_rule_of(options_),
               .closed_gateway = std::string(options_.no_etcd_gateway ? etcd::kGatewayPrefix : "")},
      .web_origins = {options_.cors_origins, own ? own->host : ""},
      .slow_request = options_.slow_request};
}

HttpService::Handlers Server::client_handlers() {
  const auto collect = [this](Metrics& metrics) {
    metrics
        .histogram("loop_lag_seconds",
                   "time for which the event loop was busy before it checked for new input")
        .add(turns_.lag());
    sampler_.collect(metrics);
    tls_.certificates().collect(metrics);
    const monitor::Repairs known = repairs();
    metrics
        .gauge("repairing", "1 while this server's damaged data keeps it from voting and serving")
        .add(known.ongoing ? 1U : 0U);
    metrics.gauge("recent_repairs", "times that this server's disk had damaged data in 30 days")
        .add(known.recent);
  };
  return {.health = [this] { return health(); },
          .collect = collect,
          .tls = [this] { return tls_.status(); },
          .warnings = [this] { return warnings(); },
          .repairs = [this] { return repairs(); },
          .takeover = [this] { return phase_ ? phase_->status().takeover : std::nullopt; },
          .consents = [this](const Caller& by) { consent_.give(by); }};
}

Sampler::Handlers Server::sampler_handlers() {
  const auto sampled = [this](record::Sample sample, std::vector<record::LeaderChange> changes) {
    if (record_) record_->add(std::move(sample), std::move(changes), sampler_.now_ms());
  };
  return {.sampled = sampled,
          .stops = [this] { return shutdown_.begun(); },
          .repairs = [this] { return repairs().ongoing.has_value(); }};
}

// --- Running ------------------------------------------------------------------------------------

bool Server::run(const std::function<void()>& listening) {
  turns_.start();
  const bool listens = listen();
  if (listens) {
    handle_signals();
    if (listening) listening();
    // A first record waits for membership, so that a waiting takeover leaves etcd's directory
    // alone.
    if (!record::list_record_files(directory_.path()).empty()) begin_record();
    sampler_.start();
    begin();
    tick_timer_.start(0ms, ClusterMonitor::kTickInterval);
    lifecycle_.listening();
  } else {
    shutdown_.close();
  }
  loop_.run();
  return listens;
}

void Server::begin_record() {
  if (options_.record_bytes == 0) return record::remove_record_files(directory_.path());
  record_.emplace(options_, id_, directory_, log_,
                  [this](Metrics& metrics) { clients_.collect(metrics); });
}

Result<void> Server::open_ports() {
  ClientPort& http = clients_.http();
  for (const auto& [flag, address, entrance, plain_for_peers, path] : ports_of(options_)) {
    Result<void> listens;
    if (entrance) {
      listens = path.empty() ? http.listen(address.host, address.port, *entrance)
                             : http.listen_at(path, *entrance);
    } else {
      listens = path.empty() ? transport_.listen(address.host, address.port, plain_for_peers)
                             : transport_.listen_at(path, plain_for_peers);
    }
    if (!listens) return failure(flag + (": " + listens.error().message));
    if (entrance && path.empty() && address.port == 0)
      log_.info(flag + (": listening on " + io::to_text({address.host, http.last_port()})));
  }
  return {};
}

bool Server::listen() {
  if (const Result<void> opened = open_ports(); !opened) {
    std::cerr << "anchor: " << opened.error().message << '\n';
    return false;
  }
  Fields fields;
  fields.add("version", std::string(program_version()));
  fields.add("build_commit", std::string(program_commit()));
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

void Server::handle_signals() {
  signals_.emplace(
      loop_.get(), options_.ends_with_terminal, log_,
      Signals::Handlers{.reload = [this] { service_manager_.report_reload([this] { reload(); }); },
                        .shut_down =
                            [this] {
                              if (!shutdown_.begun()) shutdown_.begin();
                            }});
}

void Server::begin() {
  tls_.start();
  consent_.start();
  phase_->start();
  advance_phase();
}

// All inputs that have arrived form one step, and its output is sent. Returns whether the next turn
// must follow directly, for example because requests that waited in a connection now have room.
bool Server::turn() {
  port_.drain();
  if (phase_ && !shutdown_.closes()) advance_phase();
  if (node_) {
    node_->turn();
    admission_.turn();
    addresses_->turn();
    consent_.turn();
  }
  tls_.follow_rules(node_.get(), phase_ && phase_->status().is_new);
  // Messages leave first, so that the other servers work while this one answers its clients.
  port_.drain();
  clients_.turn(io::loop_time(loop_.get()));
  port_.drain();
  connection_log_.turn();
  if (shutdown_.closes()) return false;
  return (node_ && node_->has_inputs()) || clients_.has_work();
}

void Server::tick() {
  clients_.tick();
  tls_.tick();
  consent_.tick();
  if (node_) lifecycle_.follow_member([this] { return can_serve(); }, node_->removed());
  if (history_.mending() && node_ && !node_->mends() && directory_.is_at_its_path())
    history_.set_mending(false);
  const Instant now = io::loop_time(loop_.get());
  if (node_ && node_->replica().data_age() && quota_.follow(now, node_->settings().quota_bytes))
    log_.warn(quota_.warning()->text + ": " + quota_.warning()->next);
  if (const auto diagnosis = clients_.diagnosis()) {
    if (record_) record_->follow(*diagnosis);
    return service_manager_.alive(now, diagnosis->verdict());
  }
  service_manager_.alive(now, node_ ? "removed from the cluster" : *health().front().failure);
}

void Server::reload() {
  log_.reopen_files();
  const bool has_token = node_ && install_root_token(options_.dir, *node_, log_);
  if (options_.tls.has_certificates()) return tls_.reload(true);
  if (has_token) return;
  if (!options_.log_files.empty())
    return log_.info("received SIGHUP: opening the log files again; other options need a restart");
  log_.warn("received SIGHUP: nothing was reloaded; restart this server to apply new options");
}

bool Server::can_serve() const {
  return std::ranges::none_of(
      health(), [](const HealthCheck& check) { return check.failure && !check.bearable; });
}

std::vector<HealthCheck> Server::health() const {
  std::vector<HealthCheck> checks;
  if (node_) {
    checks = health_of(*node_);
    admission_.amend(*std::ranges::find(checks, "member", &HealthCheck::name));
    consent_.amend(*std::ranges::find(checks, "leader", &HealthCheck::name));
  } else {
    checks.push_back({.name = "member", .failure = phase_->status().why_not_ready});
  }
  checks.push_back({.name = "shutdown"});
  if (shutdown_.begun()) checks.back().failure = "shutting down";
  return checks;
}

std::vector<monitor::Warning> Server::warnings() const {
  std::vector<monitor::Warning> all = tls_.certificates().warnings();
  const auto add = [&all](std::optional<monitor::Warning> warning) {
    if (warning) all.push_back(*std::move(warning));
  };
  if (auto shortage = connection_log_.lasting_shortage()) all.push_back({*std::move(shortage)});
  std::ranges::move(tls_warnings(options_), std::back_inserter(all));
  std::ranges::move(tls_warnings(transport_), std::back_inserter(all));
  add(history_.warning(unix_seconds()));
  add(consent_.warning());
  if (!addresses_) return all;
  add(damaged_voters_warning(node_->no_leader()));
  add(node_->files().warning());
  add(node_->clock().warning());
  add(quota_.warning());
  if (auto doubt = admission_.doubt_about_cluster()) all.push_back({*std::move(doubt)});
  add(address_warning(addresses_->refusal(), options_));
  add(snapshot_warning(node_->snapshots().fails()));
  return all;
}

monitor::Repairs Server::repairs() const {
  monitor::Repairs known{.recent = history_.recent_count(unix_seconds())};
  if (const RepairHistory::Case* last = history_.last()) known.last = last->text;
  if (phase_) {
    const Phase::Status status = phase_->status();
    known.ongoing = status.repair;
    known.only_doubts = status.only_doubts;
  }
  if (node_ && node_->raft().state().hard_state.log_end_unknown) known.ongoing = kLogBeingReplaced;
  return known;
}

// --- Becoming a member --------------------------------------------------------------------------

PhaseContext Server::phase_context() {
  return {loop_.get(), options_, id_, directory_, tls_.certificates(), transport_, history_, log_};
}

// Runs between the phase's callbacks, which must not destroy it.
void Server::advance_phase() {
  std::optional<Beginning> next = phase_->take_next();
  if (!next) return;
  phase_.reset();
  if (auto* member = std::get_if<ResumeMember>(&*next)) return become_member(std::move(*member));
  phase_ = phase_for(*std::move(next), phase_context());
  if (phase_->status().withholds_rights) clients_.withhold_rights();
  phase_->start();
}

Node::Handlers Server::node_handlers() {
  const auto disk_failed = [this](const Error& error) {
    exit_with(log_, kExitStorage, with_advice(error));
  };
  const auto memory_damaged = [this] {
    exit_with(
        log_, kExitMemory,
        "the data in memory is damaged: start the server again, and test the machine's memory");
  };
  return {.disk_failed = disk_failed,
          .memory_damaged = memory_damaged,
          .leader_for_answers = std::bind_front(&ClientPort::set_leader, &clients_.http()),
          .damage_found = [this](const std::string& what) {
            if (!directory_.is_at_its_path()) return;
            history_.add(unix_seconds(), what);
            history_.set_mending(true);
          }};
}

void Server::become_member(ResumeMember member) {
  io::OpenedLogStore& opened = member.opened;
  const start::IntactMember summary = start::summary_of(opened.recovered);
  if (const auto fits = tls_.set_accepts_hosts(summary.accepts_hosts); !fits)
    exit_with(log_, kExitUsage, "TLS: " + fits.error().message);
  prepare_member(member, member_steps_, phase_context());
  unconfirmed_.emplace(directory_, log_);
  const Node::Options options{.replica = fitting_replica_options(options_, memory_.budget(), log_),
                              .slow_request = options_.slow_request,
                              .scrub_interval = options_.scrub_interval,
                              .disk_scrub_interval = options_.disk_scrub_interval,
                              .disk_reserve_bytes = options_.disk_reserve_bytes,
                              .directory = options_.dir,
                              .advertise = options_.advertise};
  if (!record_) begin_record();
  node_ = std::make_unique<Node>(loop_.get(), options, directory_, std::move(opened), transport_,
                                 memory_, log_, node_handlers());
  if (record_) record_->set_cluster_id(hex16(node_->raft().state().cluster_id.value()));
  if (shutdown_.begun()) node_->take(Stopping());
  consent_.set_node(*node_, summary.is_unused_copy);
  sampler_.set_node(*node_);
  admission_.set_node(*node_, transport_, directory_);
  clients_.set_node(*node_, transport_, directory_);
  if (const auto warning = lone_server_warning(options_, node_->raft().configuration()))
    log_.warn(*warning);
  addresses_ = std::make_unique<AddressChange>(loop_.get(), options_,
                                               phase_context().is_placed_by_operator(), *node_,
                                               admission_, transport_, log_);
  if (member.may_have_moved) addresses_->register_address();
}

// Closes without a drain: with its short log, this member must give no further vote.
bool Server::ask_again(const std::string& refusal) {
  if (!unconfirmed_->explains(node_->raft().state(), refusal)) return false;
  if (!shutdown_.begun()) {
    starts_again_ = true;
    shutdown_.begin();
  }
  shutdown_.close();
  return true;
}

// --- Shutdown -----------------------------------------------------------------------------------

Shutdown::Steps Server::shutdown_steps() {
  return {.refuse_requests =
              [this] {
                if (!starts_again_) limit_stop();
                clients_.begin_drain();
                if (node_) node_->take(Stopping());
              },
          .hand_over = std::bind_front(&Server::hand_over, this),
          .stop_listening = [this] { clients_.http().stop_listening(); },
          .drain = [this](Shutdown::Done done) { clients_.http().drain(std::move(done)); },
          .close = [this] { close(); }};
}

bool Server::hand_over(Shutdown::Done done) {
  if (!node_ || !node_->raft().is_leader()) return false;
  // A transfer usually needs less than an election timeout and a vote. A stop waits twice as long.
  const raft::State& state = node_->raft().state();
  shutdown_.set_hand_over_time(
      std::min(2 * (state.timeout + raft::wait_for_votes(state)), kLongestHandOver));
  node_->submit(raft::TransferLeadership{}, Caller::server(),
                [this, done = std::move(done)](const Outcome& outcome) {
                  if (const auto* answered = std::get_if<AdminDone>(&outcome)) {
                    const auto* to = std::get_if<raft::LeadershipTransferred>(&answered->answer);
                    if (to != nullptr) log_.info("handed leadership over to " + to->leader.name());
                  } else {
                    log_.warn("cannot hand leadership over; the other servers will elect a leader");
                  }
                  done();
                });
  return true;
}

void Server::close() {
  // Without the loop's handlers, a reload would end the process, and a stop might be lost.
  hold_back_hangups();
  signals_.reset();
  std::signal(SIGHUP, SIG_IGN);
  if (starts_again_) end_on_stop_signals(EarlyEnd::kStopped);
  if (is_stop_limited()) starts_again_ = false;
  tls_.stop();
  tick_timer_.stop();
  sampler_.stop();
  const auto close_ports = [this] {
    phase_limit_.stop();
    clients_.close([this] {
      transport_.close([this] {
        turns_.stop();
        port_.close([] {});
      });
    });
  };
  if (phase_) {
    phase_limit_.start(kPhaseEndsWithin);
    return phase_->close(close_ports);
  }
  addresses_->stop();
  node_->close(close_ports);
}

// Every phase survives a crash, and nothing has been acknowledged that depends on its work.
void Server::abandon_phase() {
  log_.info("stopped; the next start repeats the unfinished work on the data directory");
  log_.exit(0);
}

}  // namespace anchor::server
