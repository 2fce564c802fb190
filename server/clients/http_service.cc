#include "server/clients/http_service.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "core/base/program_version.h"
#include "io/diagnosis/health/quota_advice.h"
#include "io/loop/loop_handles.h"
#include "server/node/node_delays.h"
#include "server/node/node_metrics.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

// While the rights are unknown, no request that might need a user is served.
bool needs_users(const Node& node) {
  return !node.rights_known() || node.access().enabled();
}

}  // namespace

HttpService::HttpService(uv_loop_t* loop, const ClientPort::Options& port_options,
                         const Options& options, std::string id, Log& log, Handlers handlers)
    : loop_(loop),
      id_(std::move(id)),
      serves_console_(!options.no_console),
      started_(boottime_now()),
      log_(log),
      handlers_(std::move(handlers)),
      stored_record_(options.dir, options.record_bytes > 0),
      http_(loop, port_options, *this),
      passwords_(loop, options.etcd_limits),
      authenticator_(http_, passwords_, audit_, options,
                     {.admit = std::bind_front(&ClientPort::admit, &http_),
                      .expire_admissions = [this] { http_.expire_admissions(); }}),
      rule_warnings_(options, log) {
  etcd_.emplace(
      loop, http_, passwords_, options.etcd_limits,
      etcd::Service::Handlers{
          .health = handlers_.health,
          .denied = std::bind_front(&HttpService::deny, this),
          .limit_reached = [this](const std::string& text) { audit_.limit_reached(text); },
          .warn = [this](const std::string& text) { log_.warn(text); }});
  http_.set_serves_grpc(false);
}

HttpService::MemberParts::MemberParts(HttpService& service, Node& node,
                                      io::PeerTransport& transport)
    : pump(node.store()),
      watches(service.loop_, pump, service.http_),
      snapshots(service.loop_, node, service.log_),
      entries(service.loop_, node),
      purges(service.loop_, node),
      calls(service.loop_, node, service.http_, watches, snapshots, entries, purges,
            std::bind_front(&HttpService::deny, &service)),
      monitor(node, transport, service.passwords_.known(), *service.backups_,
              std::bind_front(&HttpService::report, &service)),
      history(service.loop_, node.raft().state().self.id.name(), service.record_,
              service.history_handlers(transport)) {
  transport.set_records(history);
}

ClusterHistory::Handlers HttpService::history_handlers(io::PeerTransport& transport) {
  const auto members = [this] {
    std::vector<std::string> ids;
    for (const monitor::Node& node : member_->monitor.cluster().nodes()) ids.push_back(node.id);
    return ids;
  };
  return {.members = members,
          .now_ms = [this] { return (node_->clock().cluster_time().now_s + 1) * 1000; },
          .ask =
              [&transport](const std::string& peer, const io::RecordQuestion& question) {
                return transport.ask_for_record(raft::ServerId(peer), question);
              }};
}

void HttpService::set_node(Node& node, io::PeerTransport& transport,
                           const io::DataDirectory& directory) {
  node_ = &node;
  http_.set_cluster_id(node.raft().state().cluster_id);
  authenticator_.set_node(node);
  http_.set_needs_users(needs_users(node));
  backups_.emplace(loop_, directory, node.raft().state().cluster_id.value(), log_);
  member_.emplace(*this, node, transport);
  etcd_->set_node(node, member_->pump);
  node.take(SmallestMemory{held_data(node).room()});
}

void HttpService::withhold_rights() {
  authenticator_.withhold_rights();
  http_.set_needs_users(true);
}

void HttpService::tick() {
  if (!member_) return;
  member_->purges.tick();
  record_.tick(ClusterMonitor::kTickInterval);
  member_->history.tick(ClusterMonitor::kTickInterval);
  if (!is_member()) return;
  member_->watches.set_data_age(node_->replica().data_age(), node_->raft().state().timeout);
  const Instant now = boottime_now();
  if (now - accounted_at_ > 1s - ClusterMonitor::kTickInterval / 2) {
    ClientAccounts& accounts = node_->requests().accounts();
    for (const auto& [client, load] : member_->pump.take_loads()) {
      accounts.add_work(client, KeyFolder(load.key), load.work);
      accounts.add_watches(client, load.watches);
    }
    accounts.end_period(now - std::exchange(accounted_at_, now));
    if (node_->store().compression().items() > 0) {
      node_->take(SmallestMemory{
          monitor::with_least_room(member_->monitor.cluster(), held_data(*node_)).room()});
    }
  }
  member_->monitor.tick();
  backups_->save_if_due();
}

std::string HttpService::name_of(UserId user) const {
  const kv::User* found = node_->access().find_user(user);
  return found != nullptr ? found->name : "";
}

void HttpService::carried(const ClientName& client, const io::HttpTraffic& traffic) {
  if (node_ == nullptr) return;
  monitor::ClientLoad load{.kind = "user",
                           .name = name_of(client.user),
                           .address = client.host,
                           .requests = static_cast<double>(traffic.answers),
                           .received_bytes = static_cast<double>(traffic.received_bytes),
                           .sent_bytes = static_cast<double>(traffic.sent_bytes),
                           .refusals = static_cast<double>(traffic.refusals)};
  if (load.name.empty()) {
    load.kind = client.certificate.empty() ? "address" : "certificate";
    load.name = client.certificate.empty() ? client.host : client.certificate;
  }
  node_->requests().accounts().add_traffic(client.number(), load);
}

void HttpService::answered_slowly(const io::HttpAnswered& request, Duration took, UserId user) {
  const io::HttpPeer* peer = http_.peer_of(request.connection);
  if (node_ == nullptr) return slow_requests_.add(request, took, peer);
  CallCosts& costs = node_->requests().costs();
  const CallCosts::Cost cost = costs.of({0, request.connection, request.sequence});
  slow_requests_.add(
      request, took, peer,
      {name_of(user), cost, costs.time_of(cost.work), NodeDelays(*node_, took).waits_of(cost)});
}

void HttpService::call_abandoned(io::HttpTicket ticket, bool may_listen) {
  if (member_) member_->calls.abandon(ticket, may_listen);
  etcd_->abandon(ticket);
}

std::optional<monitor::Diagnosis> HttpService::diagnosis() const {
  if (!is_member()) return std::nullopt;
  return monitor::diagnose(member_->monitor.cluster());
}

std::optional<SharedLimits> HttpService::shared_limits() const {
  // The monitor asks for a status while `member_` is being made.
  if (!is_member() || !member_) return std::nullopt;
  return SharedLimits(*node_, http_, member_->pump.size());
}

monitor::Status HttpService::status() {
  const auto summary = [](const io::RecentDurations& answered) {
    return monitor::Requests{.count = answered.count(),
                             .p50_us = static_cast<std::uint64_t>(answered.p50().count()),
                             .p99_us = static_cast<std::uint64_t>(answered.p99().count())};
  };
  monitor::Status status = node_ != nullptr ? status_of(*node_) : status_without_node(id_);
  status.version = program_version();
  status.build_commit = program_commit();
  http_.read_times([&](const RequestTimes& times) {
    status.writes = summary(times.writes());
    status.reads = summary(times.reads());
  });
  // A log that is too long delays writes too, and is reported as such.
  if (member_ && node_->requests().is_overloaded(boottime_now()) &&
      status.write_trouble != WriteTrouble::kLogTooLong) {
    const monitor::ClientLoads& clients = member_->monitor.load().clients;
    if (!clients.empty()) status.overloaded_by = clients.front().title();
  }
  status.tls = handlers_.tls();
  status.warnings = handlers_.warnings();
  std::ranges::copy(rule_warnings_.lasting(), std::back_inserter(status.warnings));
  if (const auto limits = shared_limits()) limits->warn(status.warnings);
  status.repairs = handlers_.repairs();
  if (is_member()) status.backups = backups_->backups();
  status.takeover = handlers_.takeover();
  status.uptime_ms = io::ceil_ms(boottime_now() - started_);
  return status;
}

void HttpService::collect(Metrics& metrics, bool with_compression) {
  if (node_ != nullptr) {
    collect_metrics(*node_, member_->pump.size(), metrics);
    if (with_compression) collect_compression_metrics(*node_, metrics);
  } else {
    collect_metrics_without_node(metrics);
  }
  http_.read_times([&](const RequestTimes& times) { times.collect(metrics); });
  if (is_member()) backups_->collect(metrics);
  if (const auto limits = shared_limits()) limits->collect(metrics);
  handlers_.collect(metrics);
}

ClusterMonitor::Report HttpService::report(std::uint64_t from_event) {
  // Limits the time that each peer spends on a report.
  constexpr std::uint64_t kMostEvents = 100;
  const RecentEvents& events = log_.events();
  const std::uint64_t count = std::min(events.next_id() - events.from(from_event), kMostEvents);
  const auto body = [](const io::HttpResponse& answer) {
    return std::get<std::string>(answer.body);
  };
  const io::HttpResponse readiness = render_health(handlers_.health(), {});
  return {.status = status(),
          .members = is_member() ? std::optional(members_of(*node_)) : std::nullopt,
          .others = {.readiness = readiness.status == 200 ? "" : body(readiness),
                     .events = body(render_events(events, {.from = events.next_id() - count})),
                     .clients = body(render_clients({node_->requests().accounts().loads()},
                                                    node_->access(), Caller::server()))}};
}

void HttpService::turn(Instant now) {
  audit_.turn(now);
  slow_requests_.turn(now);
  authenticator_.turn(now);
  if (node_ != nullptr) {
    rule_warnings_.follow(*node_);
    http_.set_needs_users(needs_users(*node_));
    puts_.follow(node_->store().history());
    http_.set_compression(node_->store().compression());
    events_.check_rights(node_->access());
  }
  events_.turn(now);
  etcd_->turn(now);
  http_.set_serves_grpc(etcd_->serves());
  if (member_) {
    member_->snapshots.turn();
    member_->pump.turn();
    etcd_->follow_pump();
    node_->set_watched(member_->pump.size() > 0);
    // A state that may be wrong is not shown to clients, and a removed server gets no changes.
    node_->serves() && !node_->removed() ? member_->watches.send_changes() : member_->watches.end();
  }
  http_.flush();
}

void HttpService::begin_drain() {
  draining_ = true;
  http_.begin_drain();
  events_.end();
  record_.end();
  etcd_->begin_drain();
  if (!member_) return;
  member_->calls.end_waits();
  member_->purges.end();
  member_->history.end();
}

void HttpService::close(std::function<void()> closed) {
  passwords_.stop();
  etcd_->stop();
  const io::ClosePart close_record = [this](auto done) { record_.close(std::move(done)); };
  const io::ClosePart close_http = [this](auto done) { http_.close(std::move(done)); };
  if (!member_) return io::close_parts({close_record, close_http}, std::move(closed));
  member_->watches.stop();
  member_->calls.stop();
  io::close_parts(
      {[this](auto done) { member_->snapshots.close(std::move(done)); },
       [this](auto done) { member_->entries.close(std::move(done)); },
       [this](auto done) { member_->purges.close(std::move(done)); },
       [this](auto done) { backups_->close(std::move(done)); },
       [this](auto done) { member_->history.close(std::move(done)); }, close_record, close_http},
      std::move(closed));
}

ApiError HttpService::deny(io::HttpTicket ticket, const Caller& caller, const kv::Denied& denied) {
  const bool is_known = caller != kUnrecognisedCaller;
  ApiError error = is_known ? access_denied(denied) : rights_unknown();
  audit_.refused({ticket.connection, denied.user}, error,
                 is_known ? access_denied(denied, /*names_keys=*/false).message : "");
  return error;
}

void HttpService::audit(std::uint64_t connection, const Caller& by, const AuditText& what,
                        Audited subject) {
  if (node_ == nullptr) return;
  // Without users, there is no name to log.
  if (node_->access().users().empty() && subject == Audited::kCluster) return;
  const kv::User* user = node_->access().user_of(by);
  audit_.administers({connection, user != nullptr ? user->name : std::string_view()}, what,
                     subject == Audited::kOwnCredential);
}

// --- Requests for the node ----------------------------------------------------------------------

void HttpService::handle(ParsedRequest&& request, const ClientCall& call) {
  std::visit([&](auto& kind) { answer(std::move(kind), call); }, request);
}

std::optional<ApiError> HttpService::takes_no_requests() const {
  if (draining_) return shutting_down();
  if (node_ == nullptr) return not_in_cluster();
  if (node_->removed()) return removed_from_cluster();
  // The request may have been admitted before this server had a node.
  if (!node_->rights_known()) return rights_unknown();
  return std::nullopt;
}

std::optional<ApiError> HttpService::takes_no_large_request(const ClientCall& call) const {
  if (auto error = takes_no_requests()) return error;
  return http_.crowded(call.caller) ? std::optional(clients_too_slow()) : std::nullopt;
}

// Reads and writes of keys come this way.
void HttpService::answer(ReplicaRequest&& request, const ClientCall& call) {
  if (const auto error = takes_no_requests()) {
    return http_.respond(call.ticket, render_error(*error, request.answer.error_style, leader()));
  }
  if (request.answer.large && http_.crowded(call.caller)) {
    return http_.respond(call.ticket, render_error(clients_too_slow(), request.answer.error_style));
  }
  if (!request.expands_values && request.answer.level_error == nullptr)
    return member_->calls.take(std::move(request), call);
  // This server judges these by its own state, which may be behind.
  auto judge = [this, request = std::move(request), call]() mutable {
    if (request.expands_values && node_->settings().compresses()) {
      const auto shortage =
          monitor::shortage_for_plain_values(member_->monitor.cluster(), held_data(*node_));
      if (shortage) return refuse(call, plain_values_do_not_fit(*shortage));
    }
    member_->calls.take(std::move(request), call);
  };
  member_->calls.when_current(call, kv::Right::kOperate, std::move(judge));
}

void HttpService::answer(const WatchRequest& request, const ClientCall& call) {
  auto error = takes_no_requests();
  if (!error && !node_->serves()) error = state_distrusted();
  if (!error && http_.crowded(call.caller)) error = clients_too_slow();
  if (!error) return member_->calls.take(request, call);
  http_.respond(call.ticket, render_error(*error, request.error_style, leader()));
}

void HttpService::answer(const raft::AdminRequest& request, const ClientCall& call) {
  if (const auto error = takes_no_requests()) {
    return http_.respond(call.ticket, render_admin_error(*error, leader()));
  }
  member_->calls.take(request, call);
}

void HttpService::answer(const kv::UsageQuery& request, const ClientCall& call) {
  if (const auto error = takes_no_large_request(call)) return refuse(call, *error);
  member_->calls.take(request, call);
}

void HttpService::answer(const QuotasRequest& request, const ClientCall& call) {
  if (const auto error = takes_no_large_request(call)) return refuse(call, *error);
  member_->calls.take(request, call);
}

void HttpService::answer(CompressionRequest request, const ClientCall& call) {
  if (const auto error = takes_no_requests()) return refuse(call, *error);
  member_->calls.take(request, call);
}

void HttpService::answer(const SnapshotRequest& request, const ClientCall& call) {
  const auto error = request.wants_file ? takes_no_large_request(call) : takes_no_requests();
  if (error) return refuse(call, *error);
  member_->calls.take(request, call);
}

void HttpService::answer(PurgeRequest request, const ClientCall& call) {
  if (const auto error = takes_no_requests()) return refuse(call, *error);
  member_->calls.take(request, call);
}

void HttpService::answer(const LogRequest& request, const ClientCall& call) {
  if (const auto error = takes_no_large_request(call)) return refuse(call, *error);
  member_->calls.take(request, call);
}

void HttpService::answer(const AccessRequest& request, const ClientCall& call) {
  if (const auto error = takes_no_requests())
    return http_.respond(call.ticket, render_error(*error, ErrorStyle::kJson, leader()));
  if (!check_names(request, node_->store())) return change_access(request, call);
  // This server may not know yet that the cluster allows etcd's names.
  member_->calls.when_current(call, kv::Right::kOperate, [this, request, call] {
    if (const auto error = check_names(request, node_->store())) return refuse(call, *error);
    change_access(request, call);
  });
}

void HttpService::change_access(const AccessRequest& request, const ClientCall& call) {
  const auto fail = [this, ticket = call.ticket](const ApiError& error) {
    http_.respond(ticket, render_error(error, ErrorStyle::kJson, leader()));
  };
  const auto propose = [this, request, call, fail](const Result<std::string>& password_hash) {
    if (!password_hash) return fail(passwords_busy());
    member_->calls.take(with_secrets(request, *password_hash), call);
  };
  if (request.accepts_insecure_peers) handlers_.consents(call.caller);
  if (request.needs_secure_peers) {
    const std::vector<raft::ServerId> insecure = node_->peers().insecure_members();
    if (insecure.empty()) return propose("");
    if (!node_->access().enabled()) return fail(insecure_peers(insecure));
    // A repetition needs no check, but this server may not know yet that access control is off.
    return node_->catch_up([this, insecure, fail, propose](bool caught_up) {
      if (!caught_up) return fail(change_not_applied(Refusal::kNoLeader));
      node_->access().enabled() ? propose("") : fail(insecure_peers(insecure));
    });
  }
  if (!request.password) return propose("");
  const auto setter = request.command.is_of_own_credential() ? Passwords::Setter::kOwner
                                                             : Passwords::Setter::kAdministrator;
  if (!passwords_.hash(*request.password, setter, call.caller.sender, propose))
    fail(passwords_busy());
}

// --- Requests that this server answers by itself ------------------------------------------------

// Servers that are not in a cluster have events, too.
void HttpService::answer(const EventsRequest& request, const ClientCall& call) {
  if (request.as_list) return http_.respond(call.ticket, render_events(log_.events(), request));
  if (!draining_ && !http_.crowded(call.caller)) {
    auto subscription = std::make_unique<EventFeed::Subscription>(
        events_, request.from, call.caller, [this, ticket = call.ticket] { http_.resume(ticket); });
    return http_.respond(call.ticket, render_event_stream(std::move(subscription)));
  }
  const ApiError error = draining_ ? shutting_down() : clients_too_slow();
  http_.respond(call.ticket, render_error(error, request.error_style));
}

// A removed server does not know the current members.
ApiError HttpService::not_a_member() const {
  return node_ != nullptr ? removed_from_cluster() : not_in_cluster();
}

void HttpService::answer(MembersRequest /*request*/, const ClientCall& call) {
  if (!is_member()) return refuse(call, not_a_member());
  http_.respond(call.ticket, render_members(members_of(*node_)));
}

void HttpService::answer(ClusterRequest request, const ClientCall& call) {
  if (!is_member()) return refuse(call, not_a_member());
  http_.respond(call.ticket, render_cluster(request, member_->monitor.cluster(),
                                            member_->monitor.history(), monitor::present_moment()));
}

void HttpService::answer(const RecordRequest& request, const ClientCall& call) {
  // Without a node, no permission was checked. But the record may be that of a former member.
  if (node_ == nullptr) return refuse(call, not_a_member());
  if (draining_) return refuse(call, shutting_down());
  if (http_.crowded(call.caller)) return refuse(call, clients_too_slow());
  const auto respond = [this, ticket = call.ticket](auto&& found) {
    http_.respond(ticket, render_record(std::forward<decltype(found)>(found)));
  };
  if (request.only_events) return record_.list_events(request.period, call.caller.sender, respond);
  const auto resume = [this, ticket = call.ticket] { http_.resume(ticket); };
  record_.download(request.period, call.caller.sender, resume, respond);
}

void HttpService::answer(HistoryRequest request, const ClientCall& call) {
  if (const auto error = takes_no_large_request(call)) return refuse(call, *error);
  member_->history.take(request.length, call.caller.sender, [this, call](auto body) {
    http_.respond(call.ticket, render_history(std::move(body)));
  });
}

void HttpService::answer(OwnAccessRequest /*request*/, const ClientCall& call) {
  if (const auto error = takes_no_requests()) return refuse(call, *error);
  http_.respond(call.ticket,
                render_own_access({node_->access(), node_->settings().feature_level, call.caller}));
}

void HttpService::answer(ClientsRequest /*request*/, const ClientCall& call) {
  if (!is_member()) return refuse(call, not_a_member());
  if (!node_->rights_known()) return refuse(call, rights_unknown());
  http_.respond(call.ticket, render_clients(member_->monitor.load(), node_->access(), call.caller));
}

void HttpService::answer(const ConsoleRequest& request, const ClientCall& call) {
  if (!serves_console_) return refuse(call, console_off());
  http_.respond(call.ticket, render_console(request));
}

void HttpService::answer(StatusRequest /*request*/, const ClientCall& call) {
  http_.respond(call.ticket, render_status(status(), diagnosis()));
}

void HttpService::answer(SettingsRequest /*request*/, const ClientCall& call) {
  if (const auto error = takes_no_requests()) return refuse(call, *error);
  if (!node_->serves()) return refuse(call, state_distrusted());
  http_.respond(call.ticket, render_settings(node_->settings()));
}

void HttpService::answer(const HealthRequest& request, const ClientCall& call) {
  const bool live = request.kind == HealthRequest::Kind::kLive;
  // The answer itself shows that the loop runs.
  const auto checks = live ? std::vector(1, HealthCheck{.name = "loop"}) : handlers_.health();
  const auto cluster =
      live && node_ != nullptr ? node_->raft().state().cluster_id : raft::ClusterId();
  http_.respond(call.ticket, render_health(checks, request.excluded, cluster));
}

void HttpService::answer(MetricsRequest request, const ClientCall& call) {
  // The ports of etcd's command line may ask for no credentials.
  const bool monitors = node_ != nullptr && node_->rights_known() &&
                        !node_->access().check(call.caller, kv::Right::kMonitor);
  Metrics metrics;
  collect(metrics, /*with_compression=*/monitors);
  if (request.with_etcd_series) {
    collect_etcd_series(node_, puts_, metrics);
    http_.read_times([&](const RequestTimes& times) {
      collect_grpc_series(http_.grpc_counts(), times, metrics);
    });
  }
  http_.respond(call.ticket, render_metrics(metrics));
}

void HttpService::answer(const BackupReportRequest& request, const ClientCall& call) {
  if (const auto error = takes_no_requests()) return refuse(call, *error);
  http_.respond(call.ticket, take_backup_report(request, *backups_));
}

void HttpService::answer(const RetireBackupRequest& request, const ClientCall& call) {
  if (const auto error = takes_no_requests()) return refuse(call, *error);
  http_.respond(call.ticket, retire_backup(request, *backups_));
}

// Completes the cases of ParsedRequest. ClientLoop sends such answers without the main loop.
void HttpService::answer(io::HttpResponse response, const ClientCall& call) {
  http_.respond(call.ticket, std::move(response));
}

}  // namespace anchor::server
