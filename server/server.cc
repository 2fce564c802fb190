#include "server/server.h"

#include <algorithm>
#include <iostream>
#include <iterator>
#include <utility>

#include "core/base/program_version.h"
#include "core/base/text.h"
#include "core/codec/founding_codec.h"
#include "core/raft/waits.h"
#include "io/net/host_port.h"
#include "server/access/root_token.h"
#include "server/access/tls_warnings.h"
#include "server/discovery/lone_server.h"
#include "server/node/replica_sizes.h"
#include "server/options/usable_cores.h"
#include "server/process/descriptors.h"
#include "server/process/exit_codes.h"
#include "server/process/system.h"
#include "server/start/first_peer_urls.h"
#include "server/start/ports.h"

namespace anchor::server {
namespace {

std::string open_peer_port_warning(const TlsOptions& tls) {
  return std::string("access control is on, but without ") +
         (tls.for_peers() ? "verified certificates" : "TLS") +
         " anyone who reaches the peer port can read and change everything";
}

}  // namespace

Server::Server(const Options& options, StartUp start_up, MemoryWatch& memory, Log& log)
    : options_(options),
      id_(start_up.id),
      memory_(memory),
      log_(log),
      descriptor_limit_(raise_descriptor_limit()),
      io_threads_(std::min(options.io_threads.value_or(default_io_threads()),
                           most_io_threads(descriptor_limit_))),
      directory_(std::move(start_up.directory)),
      admission_(loop_.get(), options, id_, log, connection_log_,
                 {.answer_founder = std::bind_front(&Server::answer_founder, this),
                  .standing = [this] { return standing(); },
                  .shuts_down = [this] { return shutdown_.begun(); },
                  .accepts_hosts = [this] { return tls_.certificates().accepts_hosts(); }}),
      transport_(port_, {.seed = fresh_seed()}, admission_),
      clients_(loop_.get(), client_port_options(), options, id_, log, client_handlers()),
      tls_(loop_.get(), std::move(start_up.certificates), options, transport_, clients_.http(),
           log),
      phase_(std::move(start_up.beginning)),
      turns_(loop_.get(), [this] { return turn(); }),
      tick_timer_(loop_.get(), [this] { tick(); }),
      shutdown_(loop_.get(), {}, shutdown_steps()) {}

Node* Server::node() const {
  const auto* member = std::get_if<AsMember>(&phase_);
  return member != nullptr ? member->node.get() : nullptr;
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
               .plain_hosts = options_.host_whitelist,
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
    tls_.certificates().collect(metrics);
    const NodeStatus::Repairs known = repairs();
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
          .takeover = [this] { return takeover_progress(); }};
}

// --- Running ------------------------------------------------------------------------------------

bool Server::run(const std::function<void()>& listening) {
  turns_.start();
  const bool listens = listen();
  if (listens) {
    if (listening) listening();
    begin();
    tick_timer_.start(0ms, ClusterMonitor::kTickInterval);
    // Without waiting for a leader: servers that are started in turn would wait for each other.
    if (!options_.as_etcd) service_manager_.ready();
  } else {
    shutdown_.close();
  }
  loop_.run();
  return listens;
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

void Server::begin() {
  signals_.emplace(
      loop_.get(), options_.ends_with_terminal, log_,
      Signals::Handlers{.reload = [this] { service_manager_.report_reload([this] { reload(); }); },
                        .shut_down =
                            [this] {
                              if (!shutdown_.begun()) shutdown_.begin();
                            }});
  tls_.start();
  Beginning beginning = std::get<Beginning>(std::move(phase_));
  transport_.schemes() = first_peer_schemes(options_, beginning);
  if (auto* resume = std::get_if<ResumeMember>(&beginning)) {
    become_member(std::move(resume->opened)).addresses->register_address();
  } else if (auto* join = std::get_if<JoinCluster>(&beginning)) {
    become_joiner(std::move(*join));
  } else if (auto* damaged = std::get_if<RepairMember>(&beginning)) {
    become_repairer(std::move(*damaged));
  } else if (auto* takeover = std::get_if<TakeOver>(&beginning)) {
    phase_ = std::make_unique<TakeoverPhase>(loop_.get(), std::move(*takeover), options_,
                                             directory_, transport_, log_);
    std::get<InTakeover>(phase_)->start();
  } else if (auto* forced = std::get_if<ForceCluster>(&beginning)) {
    phase_ = std::make_unique<ForcedRecovery>(loop_.get(), std::move(*forced), options_, directory_,
                                              transport_, log_);
    std::get<InRecovery>(phase_)->start();
  } else {
    become_founder(std::move(std::get<FoundCluster>(beginning)));
  }
}

// All inputs that have arrived form one step, and its output is sent. Returns whether the next turn
// must follow directly, for example because requests that waited in a connection now have room.
bool Server::turn() {
  port_.drain();
  if (!shutdown_.closes()) advance_phase();
  auto* member = std::get_if<AsMember>(&phase_);
  if (member != nullptr) {
    member->node->turn();
    admission_.turn();
    member->addresses->turn();
  }
  tls_.follow_rules(node(), is_new());
  // Messages leave first, so that the other servers work while this one answers its clients.
  port_.drain();
  clients_.turn(io::loop_time(loop_.get()));
  port_.drain();
  connection_log_.turn();
  if (shutdown_.closes()) return false;
  return (member != nullptr && member->node->has_inputs()) || clients_.has_work();
}

void Server::tick() {
  clients_.tick();
  tls_.tick();
  if (options_.as_etcd && !shutdown_.begun()) follow_etcd_lifecycle();
  if (history_.mending() && node() != nullptr && !node()->mends() && directory_.is_at_its_path())
    history_.set_mending(false);
  const Instant now = io::loop_time(loop_.get());
  if (node() != nullptr && node()->replica().data_age() &&
      quota_.follow(now, node()->settings().quota_bytes))
    log_.warn(quota_.warning()->text + ": " + quota_.warning()->next);
  if (const auto diagnosis = clients_.diagnosis()) {
    return service_manager_.alive(now, diagnosis->verdict());
  }
  service_manager_.alive(
      now, node() != nullptr ? "removed from the cluster" : *health().front().failure);
}

void Server::reload() {
  const bool has_token = node() != nullptr && install_root_token(options_.dir, *node(), log_);
  if (options_.tls.has_certificates()) return tls_.reload(true);
  if (has_token) return;
  log_.warn("received SIGHUP: nothing was reloaded; restart this server to apply new options");
}

// An alarm does not delay the readiness: systemd would end the server that must clear it.
void Server::follow_etcd_lifecycle() {
  if (node() == nullptr) return;
  const auto fails = [](const HealthCheck& check) { return check.failure && !check.bearable; };
  if (!service_manager_.is_ready() && std::ranges::none_of(health(), fails))
    service_manager_.ready();
  if (!node()->removed()) return;
  log_.warn(
      "shutting down: this member was removed from its cluster. To join again, empty the "
      "whole directory " +
      options_.dir + ", not only 'member', and run 'etcdctl member add'");
  ServiceManager::stopping();
  shutdown_.begin();
}

std::vector<HealthCheck> Server::health() const {
  std::vector<HealthCheck> checks;
  if (node() != nullptr) {
    checks = health_of(*node());
    admission_.amend(*std::ranges::find(checks, "member", &HealthCheck::name));
  } else if (const auto ongoing = repairs().ongoing) {
    checks.push_back({.name = "member", .failure = "being repaired: " + *ongoing});
  } else if (const auto progress = takeover_progress()) {
    checks.push_back({.name = "member", .failure = "taking over from etcd: " + *progress});
  } else if (std::holds_alternative<InRecovery>(phase_)) {
    checks.push_back({.name = "member", .failure = "recovering for --force-new-cluster"});
  } else {
    const bool joins = std::holds_alternative<AsJoiner>(phase_);
    checks.push_back(
        {.name = "member",
         .failure = joins ? "waiting to join a cluster" : "waiting to create a cluster"});
  }
  checks.push_back({.name = "shutdown"});
  if (shutdown_.begun()) checks.back().failure = "shutting down";
  return checks;
}

std::vector<monitor::Warning> Server::warnings() const {
  std::vector<monitor::Warning> all = tls_.certificates().warnings();
  if (auto shortage = connection_log_.lasting_shortage()) all.push_back({*std::move(shortage)});
  std::ranges::move(tls_warnings(options_), std::back_inserter(all));
  std::ranges::move(tls_warnings(transport_), std::back_inserter(all));
  if (auto damage = history_.warning(unix_seconds())) all.push_back(*std::move(damage));
  const auto* member = std::get_if<AsMember>(&phase_);
  if (member == nullptr || !member->addresses) return all;
  if (const auto why = member->node->no_leader(); why && !why->damaged.empty()) {
    all.push_back({"gets no vote from " + raft::names_of(why->damaged) + ", whose data is damaged",
                   std::string(raft::kMajorityDamagedAdvice)});
  }
  if (auto vanished = member->node->files().warning()) all.push_back(*std::move(vanished));
  if (quota_.warning()) all.push_back(*quota_.warning());
  if (auto doubt = admission_.doubt_about_cluster()) all.push_back({*std::move(doubt)});
  if (!member->addresses->refusal().empty()) {
    all.push_back({member->addresses->refusal(), "correct its --advertise and --http-advertise"});
  }
  if (member->node->snapshots().fails()) {
    all.push_back({"cannot save a snapshot, so its log grows",
                   "check its disk; 'anchorctl events' has the error"});
  }
  if (member->node->access().enabled() && !options_.tls.authenticates_peers()) {
    all.push_back(
        {open_peer_port_warning(options_.tls), "set up TLS: see docs/operate/tls.md", true});
  }
  return all;
}

NodeStatus::Repairs Server::repairs() const {
  NodeStatus::Repairs known{.recent = history_.recent_count(unix_seconds())};
  if (const RepairHistory::Case* last = history_.last()) known.last = last->text;
  if (const auto* phase = std::get_if<AsRepairer>(&phase_)) {
    known.ongoing = phase->repairer->progress();
    known.only_doubts = phase->repairer->only_doubts();
  }
  if (node() != nullptr && node()->raft().state().hard_state.log_end_unknown)
    known.ongoing = kLogBeingReplaced;
  return known;
}

std::optional<std::string> Server::takeover_progress() const {
  const auto* takeover = std::get_if<InTakeover>(&phase_);
  return takeover != nullptr ? std::optional((*takeover)->progress()) : std::nullopt;
}

// --- Phases -------------------------------------------------------------------------------------

void Server::become_founder(FoundCluster beginning) {
  auto& phase = phase_.emplace<AsFounder>(AsFounder{});
  phase.founder = std::make_unique<Founder>(
      loop_.get(), std::move(beginning), directory_, transport_, log_,
      Founder::Handlers{
          .founded = [&phase](const FoundingProposal& proposal) { phase.founded = proposal; },
          .must_join = [&phase] { phase.must_join = true; },
          .exit = std::bind_front(exit_with, std::ref(log_))});
  phase.founder->start();
}

// A certificate for a host does not prove an id. And an etcd never adds itself, so its users do
// not expect that of a wrong --initial-cluster.
bool Server::is_placed_by_operator() const {
  return tls_.certificates().names_only_host() || !options_.advertise_peer_urls.empty();
}

void Server::become_joiner(JoinCluster beginning) {
  log_.info("asking to join the cluster of --peers");
  if (const auto marked = mark_etcd_data(options_, directory_); !marked)
    exit_with(log_, kExitStorage, with_advice(marked.error()));
  std::get<raft::AddServer>(beginning.options.request.request).only_if_added =
      is_placed_by_operator();
  const auto rejected = [this](const std::string& why) {
    exit_with(log_, kExitIdentity,
              why + ": run 'anchorctl member remove " + id_ + "', then start this server again");
  };
  auto& phase = phase_.emplace<AsJoiner>(AsJoiner{});
  phase.joiner = std::make_unique<Joiner>(
      loop_.get(), std::move(beginning.options), "joining", transport_, log_,
      Joiner::Handlers{.joined = [&phase](const Joined& joined) { phase.joined = joined; },
                       .rejected = rejected});
  phase.joiner->start();
}

void Server::become_repairer(RepairMember beginning) {
  if (beginning.directory->repair().damage().has_access_control) clients_.withhold_rights();
  auto repairer = std::make_unique<Repairer>(loop_.get(), std::move(beginning), options_,
                                             directory_, transport_, history_, log_);
  admission_.set_repairer(repairer.get());
  phase_.emplace<AsRepairer>(std::move(repairer)).repairer->start();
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

Server::AsMember& Server::become_member(io::OpenedLogStore opened) {
  if (const auto fits = tls_.set_accepts_hosts(accepts_hosts(opened.recovered)); !fits)
    exit_with(log_, kExitUsage, "TLS: " + fits.error().message);
  // Never zero, which stands for an older version without start numbers.
  opened.recovered.start_number = fresh_seed() | 1;
  if (const auto stored = forget_other_histories(options_, opened, log_); !stored) {
    exit_with(log_, kExitStorage, with_advice(stored.error()));
  }
  if (const auto marked = keep_etcd_out(options_, directory_); !marked)
    exit_with(log_, kExitStorage, with_advice(marked.error()));
  if (options_.force_new_cluster)
    log_.warn("remove --force-new-cluster: it acts again only after a start without it");
  if (const auto ignored = ignored_etcd_folder(options_)) log_.warn(*ignored);
  log_recovery(opened, history_, log_);
  io::give_up_damaged_snapshots(directory_, opened);
  if (opened.recovered.features.access_index != raft::Index() &&
      !options_.tls.authenticates_peers()) {
    log_.warn(open_peer_port_warning(options_.tls));
  }
  const Node::Options options{
      .replica = fitting_replica_options(options_, opened.recovered.features.level,
                                         memory_.budget(), log_),
      .slow_request = options_.slow_request,
      .scrub_interval = options_.scrub_interval,
      .disk_scrub_interval = options_.disk_scrub_interval,
      .disk_reserve_bytes = options_.disk_reserve_bytes,
      .directory = options_.dir,
      .advertise = options_.advertise};
  auto& phase = phase_.emplace<AsMember>(AsMember{});
  phase.node = std::make_unique<Node>(loop_.get(), options, directory_, std::move(opened),
                                      transport_, memory_, log_, node_handlers());
  Node& member = *phase.node;
  admission_.set_node(member);
  clients_.set_node(member, transport_, directory_);
  if (const auto warning = lone_server_warning(options_, member.raft().configuration())) {
    log_.warn(*warning);
  }
  phase.addresses = std::make_unique<AddressChange>(loop_.get(), options_, is_placed_by_operator(),
                                                    member, admission_, transport_, log_);
  return phase;
}

void Server::advance_phase() {
  const auto* founder = std::get_if<AsFounder>(&phase_);
  const auto* joiner = std::get_if<AsJoiner>(&phase_);
  if (founder != nullptr && founder->must_join) {
    join_instead();
  } else if (founder != nullptr && founder->founded) {
    const FoundingProposal& proposal = *founder->founded;
    auto opened = store_founder(directory_, id_, proposal);
    if (!opened) exit_with(log_, kExitStorage, opened.error().message);
    log_.info("created a cluster with " + std::to_string(proposal.founders.size()) + " servers",
              Fields().add("feature_level", proposal.feature_level));
    if (proposal.founders.size() == 1) {
      log_.warn("this cluster has only one server: if its disk is lost, all data is lost");
    }
    // This server may have moved since it accepted the proposal.
    become_member(std::move(*opened)).addresses->register_address();
  } else if (joiner != nullptr && joiner->joined) {
    auto opened = store_joiner(directory_, *joiner->joined);
    if (!opened) exit_with(log_, kExitStorage, opened.error().message);
    log_.info("joined a cluster of " +
              std::to_string(joiner->joined->configuration->members.size()) + " servers");
    become_member(std::move(*opened));
  } else if (const auto* damaged = std::get_if<AsRepairer>(&phase_)) {
    auto opened = damaged->repairer->take_opened();
    if (!opened) return;
    admission_.set_repairer(nullptr);
    become_member(*std::move(opened)).addresses->register_address();
  } else {
    advance_from_etcd();
  }
}

void Server::advance_from_etcd() {
  std::optional<io::OpenedLogStore> opened;
  if (const auto* takeover = std::get_if<InTakeover>(&phase_)) {
    if ((*takeover)->must_join()) return join_instead();
    opened = (*takeover)->take_opened();
  } else if (const auto* recovery = std::get_if<InRecovery>(&phase_)) {
    opened = (*recovery)->take_opened();
  }
  if (opened) become_member(*std::move(opened)).addresses->register_address();
}

void Server::join_instead() {
  auto joining = begin_joining(options_, directory_);
  if (!joining) exit_with(log_, joining.error().code, trimmed(joining.error().text));
  become_joiner(std::move(*joining));
}

Standing Server::standing() const {
  if (const auto* takeover = std::get_if<InTakeover>(&phase_)) return (*takeover)->standing();
  if (std::holds_alternative<InRecovery>(phase_)) return OtherStanding::kForcing;
  return std::holds_alternative<AsRepairer>(phase_) ? OtherStanding::kDamaged
                                                    : OtherStanding::kEmpty;
}

Bytes Server::answer_founder(const Bytes& message) {
  if (auto* phase = std::get_if<AsFounder>(&phase_)) return phase->founder->answer(message);
  const bool damaged = std::holds_alternative<AsRepairer>(phase_);
  const char* state = damaged                                    ? " is being repaired"
                      : std::holds_alternative<AsJoiner>(phase_) ? " is about to join a cluster"
                                                                 : " has the data of a cluster";
  return codec::encode_founding_reply(FoundingRefused{id_ + state});
}

bool Server::is_new() const {
  return std::holds_alternative<AsFounder>(phase_) || std::holds_alternative<AsJoiner>(phase_) ||
         std::holds_alternative<AsRepairer>(phase_) || std::holds_alternative<InTakeover>(phase_);
}

// --- Shutdown -----------------------------------------------------------------------------------

Shutdown::Steps Server::shutdown_steps() {
  return {.refuse_requests = [this] { clients_.begin_drain(); },
          .hand_over = std::bind_front(&Server::hand_over, this),
          .stop_listening = [this] { clients_.http().stop_listening(); },
          .drain = [this](Shutdown::Done done) { clients_.http().drain(std::move(done)); },
          .close = [this] { close(); }};
}

bool Server::hand_over(Shutdown::Done done) {
  if (node() == nullptr || !node()->raft().is_leader()) return false;
  // A transfer takes at most an election timeout and a vote, unless the disk or the loop is stuck.
  const raft::State& state = node()->raft().state();
  shutdown_.set_hand_over_time(2 * (state.timeout + raft::wait_for_votes(state)));
  node()->submit(
      raft::TransferLeadership{}, Caller::server(),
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
  signals_.reset();
  tls_.stop();
  tick_timer_.stop();
  const auto close_ports = [this] {
    clients_.close([this] {
      transport_.close([this] {
        turns_.stop();
        port_.close([] {});
      });
    });
  };
  if (auto* founder = std::get_if<AsFounder>(&phase_)) founder->founder->stop();
  if (auto* joiner = std::get_if<AsJoiner>(&phase_)) joiner->joiner->stop();
  if (auto* damaged = std::get_if<AsRepairer>(&phase_))
    return damaged->repairer->close(close_ports);
  if (auto* takeover = std::get_if<InTakeover>(&phase_)) return (*takeover)->close(close_ports);
  if (auto* recovery = std::get_if<InRecovery>(&phase_)) return (*recovery)->close(close_ports);
  auto* member = std::get_if<AsMember>(&phase_);
  if (member == nullptr) return close_ports();
  member->addresses->stop();
  member->node->close(close_ports);
}

}  // namespace anchor::server
