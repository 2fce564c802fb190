#include "server/http_service.h"

#include <utility>
#include <variant>

#include "server/system.h"
#include "server/version.h"

namespace anchor::server {

HttpService::HttpService(uv_loop_t* loop, const io::HttpServerOptions& options,
                         WebOrigins web_origins, ClientAuth client_auth, std::string id, Log& log,
                         Handlers handlers)
    : id_(std::move(id)),
      started_(boottime_now()),
      web_origins_(std::move(web_origins)),
      log_(log),
      handlers_(std::move(handlers)),
      http_(loop, options, *this),
      passwords_(loop),
      authenticator_(http_, passwords_, audit_, client_auth) {
  events_.emplace(log_.events(), http_);
}

void HttpService::turn(Instant now) {
  audit_.turn(now);
  if (node_ != nullptr) events_->check_rights(node_->access());
  events_->turn(now);
  http_.flush();
}

void HttpService::begin_drain() {
  draining_ = true;
  http_.begin_drain();
  events_->end();
}

bool HttpService::admit(const io::HttpRequest& request, std::uint64_t connection) {
  admitted_ = authenticator_.admit(request, connection);
  return !std::holds_alternative<Authenticator::Wait>(admitted_);
}

void HttpService::handle(const io::HttpRequest& request, io::HttpTicket ticket) {
  if (const auto* error = std::get_if<ApiError>(&admitted_))
    return http_.respond(ticket, render_refusal(*error, request));
  ParsedRequest parsed = parse_request(request, web_origins_);
  audit(request, parsed, ticket);
  std::visit([&](auto& kind) { answer(std::move(kind), ticket); }, parsed);
}

ApiError HttpService::deny(io::HttpTicket ticket, const Caller& caller, const kv::Denied& denied) {
  ApiError error = caller == kUnrecognisedCaller ? rights_unknown() : access_denied(denied);
  audit_.refused({ticket.connection, denied.user}, error);
  return error;
}

void HttpService::audit(const io::HttpRequest& request, const ParsedRequest& parsed,
                        io::HttpTicket ticket) {
  if (node_ == nullptr) return;
  // Without users, there is no name to log.
  if (node_->access().users().empty() && !std::holds_alternative<AccessRequest>(parsed)) return;
  const std::optional<std::string> details = administrative_details(parsed);
  if (!details) return;
  const kv::User* user = node_->access().user_of(caller());
  audit_.administers(
      {ticket.connection, user != nullptr ? user->name : std::string_view()},
      std::string(io::method_name(request.method)) + " " + std::string(request.target) + *details);
}

io::HttpResponse HttpService::refuse(const io::HttpRefusal& refusal,
                                     const io::HttpRequest* partial) {
  times_.refused(server::kind_of(partial == nullptr ? io::HttpRequest() : *partial),
                 refusal.status);
  return render_refusal(refusal, partial);
}

// Returns why this server cannot take requests now; nullopt if it can.
std::optional<ApiError> HttpService::takes_no_requests() const {
  if (draining_) return shutting_down();
  if (node_ == nullptr) return not_in_cluster();
  if (node_->removed()) return removed_from_cluster();
  return std::nullopt;
}

void HttpService::answer(ReplicaRequest request, io::HttpTicket ticket) {
  if (const auto error = takes_no_requests()) {
    return http_.respond(ticket, render_error(*error, request.answer.error_style, leader()));
  }
  if (request.answer.large && http_.crowded()) {
    return http_.respond(ticket, render_error(clients_too_slow(), request.answer.error_style));
  }
  node_->take(std::move(request), ticket, caller());
}

void HttpService::answer(const WatchRequest& request, io::HttpTicket ticket) {
  auto error = takes_no_requests();
  if (!error && !node_->serves()) error = state_distrusted();
  if (!error && http_.crowded()) error = clients_too_slow();
  if (!error) return node_->take(request, ticket, caller());
  http_.respond(ticket, render_error(*error, request.error_style, leader()));
}

// Servers that are not in a cluster have events, too.
void HttpService::answer(const EventsRequest& request, io::HttpTicket ticket) {
  if (request.as_list) return http_.respond(ticket, render_events(log_.events(), request));
  if (!draining_ && !http_.crowded()) return events_->open(request, ticket, caller());
  http_.respond(
      ticket, render_error(draining_ ? shutting_down() : clients_too_slow(), request.error_style));
}

void HttpService::answer(const raft::AdminRequest& request, io::HttpTicket ticket) {
  if (const auto error = takes_no_requests()) {
    return http_.respond(ticket, render_admin_error(*error, leader()));
  }
  node_->submit(request, caller(), [this, request, ticket, by = caller()](const Outcome& outcome) {
    if (const kv::Denied* denied = denial_in(outcome)) {
      return http_.respond(ticket, render_admin_error(deny(ticket, by, *denied)));
    }
    auto known = leader();
    if (const auto* done = std::get_if<AdminDone>(&outcome)) {
      const auto* to = std::get_if<raft::LeadershipTransferred>(&done->answer);
      if (to != nullptr) known = node_->address_of(to->leader);
    }
    http_.respond(ticket, render_admin(request, outcome, known));
  });
}

// A removed server does not know the current members.
void HttpService::answer(MembersRequest /*request*/, io::HttpTicket ticket) {
  if (node_ != nullptr && !node_->removed()) {
    return http_.respond(ticket, render_members(node_->members()));
  }
  const ApiError error = node_ != nullptr ? removed_from_cluster() : not_in_cluster();
  http_.respond(ticket, render_error(error, ErrorStyle::kJson));
}

void HttpService::answer(StatusRequest /*request*/, io::HttpTicket ticket) {
  const auto summary = [](const io::RecentDurations& answered) {
    return NodeStatus::Requests{.count = answered.count(),
                                .p50_us = static_cast<std::uint64_t>(answered.p50().count()),
                                .p99_us = static_cast<std::uint64_t>(answered.p99().count())};
  };
  NodeStatus status =
      node_ != nullptr ? node_->status() : NodeStatus{.node_id = id_, .version = version()};
  status.writes = summary(times_.writes());
  status.reads = summary(times_.reads());
  status.tls = handlers_.tls();
  status.uptime_ms = ceil_ms(boottime_now() - started_);
  http_.respond(ticket, render_status(status));
}

void HttpService::answer(SettingsRequest /*request*/, io::HttpTicket ticket) {
  auto error = takes_no_requests();
  if (!error && !node_->serves()) error = state_distrusted();
  http_.respond(
      ticket, error ? render_error(*error, ErrorStyle::kJson) : render_settings(node_->settings()));
}

void HttpService::answer(const HealthRequest& request, io::HttpTicket ticket) {
  const bool live = request.kind == HealthRequest::Kind::kLive;
  // The answer itself shows that the loop runs.
  const auto checks = live ? std::vector<HealthCheck>{{.name = "loop"}} : handlers_.health();
  http_.respond(ticket, render_health(checks, request.excluded));
}

void HttpService::answer(MetricsRequest /*request*/, io::HttpTicket ticket) {
  Metrics metrics;
  if (node_ != nullptr) {
    node_->collect(metrics);
  } else {
    Node::collect_leadership(metrics, /*has_leader=*/false, /*is_leader=*/false);
  }
  times_.collect(metrics);
  handlers_.collect(metrics);
  http_.respond(ticket, metrics.render());
}

void HttpService::answer(const SnapshotRequest& request, io::HttpTicket ticket) {
  auto error = takes_no_requests();
  if (!error && request.wants_file && http_.crowded()) error = clients_too_slow();
  if (!error) return node_->take(request, ticket, caller());
  http_.respond(ticket, render_error(*error, ErrorStyle::kJson));
}

void HttpService::answer(const AccessRequest& request, io::HttpTicket ticket) {
  const auto fail = [this, ticket](const ApiError& error) {
    http_.respond(ticket, render_error(error, ErrorStyle::kJson, leader()));
  };
  if (const auto error = takes_no_requests()) return fail(*error);
  if (request.needs_secure_peers && !node_->access().enabled()) {
    const std::vector<raft::ServerId> insecure = node_->insecure_members();
    if (!insecure.empty()) return fail(insecure_peers(insecure));
  }
  const auto propose = [this, request, ticket, fail,
                        by = caller()](const Result<std::string>& password_hash) {
    if (!password_hash) return fail(passwords_busy());
    node_->take(with_secrets(request, *password_hash), ticket, by);
  };
  if (!request.password) return propose("");
  if (!passwords_.hash(*request.password, propose)) fail(passwords_busy());
}

void HttpService::answer(io::HttpResponse response, io::HttpTicket ticket) {
  http_.respond(ticket, std::move(response));
}

}  // namespace anchor::server
