#include "server/clients/client_loop.h"

#include <utility>
#include <variant>

#include "io/serving/http_part_release.h"
#include "io/tls/secrets.h"
#include "server/node/node_requests.h"
#include "server/routes/audited_requests.h"

namespace anchor::server {
namespace {

// The cost in the window of a request or a message, beside its own bytes.
constexpr std::size_t kRequestCost = 256;

io::HttpServerOptions with_callbacks_through(io::CallChannel& channel,
                                             io::HttpServerOptions options) {
  const auto relayed = [&channel](const auto& callback) {
    return [&channel, callback](const auto&... arguments) { channel.call(callback, arguments...); };
  };
  if (options.full) options.full = relayed(options.full);
  if (options.tls_refused) options.tls_refused = relayed(options.tls_refused);
  return options;
}

}  // namespace

ClientLoop::ClientLoop(io::SideLoop& side, const io::HttpServerOptions& options,
                       ClientContext& context)
    : side_(side),
      context_(context),
      http_(side.loop(), with_callbacks_through(side.to_main(), options), *this),
      window_bytes_(options.turn_bytes / options.group->server_count) {}

void ClientLoop::connected(std::uint64_t connection, const io::HttpPeer& peer) {
  clients_[connection].name = ClientName::of(peer);
  side_.to_main().call(
      [this, connection](const io::HttpPeer& copy) { context_.peers.emplace(connection, copy); },
      peer);
}

void ClientLoop::disconnected(std::uint64_t connection) {
  if (clients_.erase(connection) == 0) return;
  side_.to_main().call([this, connection] { context_.peers.erase(connection); });
}

void ClientLoop::set_user(std::uint64_t connection, Client& client, UserId user) {
  ClientName name = client.name;
  name.user = user;
  client.number = name.number();
  // This reports the traffic so far, under the old name.
  http_.set_client(connection, client.number);
  client.name = std::move(name);
  side_.to_main().call([this, connection, number = client.number] {
    context_.peers.at(connection).client = number;
  });
}

void ClientLoop::carried(std::uint64_t connection, const io::HttpTraffic& traffic) {
  const auto client = clients_.find(connection);
  if (client == clients_.end()) return;
  const ClientName& name = client->second.name;
  io::HttpTraffic& sum =
      traffic_.try_emplace(name.number(), name, io::HttpTraffic()).first->second.second;
  sum.answers += traffic.answers;
  sum.refusals += traffic.refusals;
  sum.received_bytes += traffic.received_bytes;
  sum.sent_bytes += traffic.sent_bytes;
}

void ClientLoop::flushed() {
  if (!traffic_.empty()) {
    for (const auto& [number, sum] : std::exchange(traffic_, {}))
      side_.to_main().call(&ClientHandler::carried, &context_.handler, sum.first, sum.second);
  }
  side_.to_main().flush();
}

// --- Admission ----------------------------------------------------------------------------------

bool ClientLoop::Pass::fits(const io::HttpRequest& request) const {
  const auto matches = [this](const auto& header) {
    if (!header || header->has_value() != authorization.has_value()) return false;
    return !authorization || io::equal_in_constant_time(*authorization, **header);
  };
  // The first form copies nothing.
  if (!etcd_method_of(request)) return matches(single_header(request, "Authorization"));
  return matches(authorization_of(request));
}

bool ClientLoop::admit(const io::HttpRequest& request, std::uint64_t connection) {
  // A request that comes back with its admission has entered the window before.
  if (!admission_ && (http_.defers_request(connection) || !enter_window(request, connection)))
    return false;
  // This comes before the credentials, whose refusal would hide the cause.
  if (auto refusal = refuse_for_other_cluster(request, context_.cluster_id)) {
    admission_ = std::unexpected(*std::move(refusal));
    return true;
  }
  Client& client = clients_.at(connection);
  const Needs needs = needs_of(request);
  if (needs == Needs::kNothing) {
    admission_ = Caller();
    return true;
  }
  const bool uses_pass = may_reuse_admission(needs);
  if (!admission_) {
    const std::uint64_t epoch = context_.admission_epoch;
    if (uses_pass && client.pass.epoch == epoch && client.pass.fits(request)) {
      admission_ = client.pass.caller;
      return true;
    }
    client.asked_in_epoch = epoch;
    request_admission(request, connection);
    if (!admission_) return false;
  }
  if (auto authorization = authorization_of(request); authorization && uses_pass && *admission_) {
    client.pass = {client.asked_in_epoch, *std::move(authorization), **admission_};
  }
  return true;
}

// Without threads, the admission usually arrives during this call.
void ClientLoop::request_admission(const io::HttpRequest& request, std::uint64_t connection) {
  requesting_admission_ = true;
  side_.to_main().call(&ClientHandler::authenticate, &context_.handler,
                       AdmissionRequest{connection, needs_of(request), authorization_of(request)});
  requesting_admission_ = false;
}

void ClientLoop::take_admission(std::uint64_t connection, Admission&& admission) {
  admission_ = std::move(admission);
  if (requesting_admission_) return;
  http_.proceed(connection);
  // A connection that has no room for its request now asks again later.
  admission_.reset();
}

// --- The window ---------------------------------------------------------------------------------

bool ClientLoop::enter_window(const io::HttpRequest& request, std::uint64_t connection) {
  // The main loop passes most requests to the replica, but renders reports such as the metrics
  // itself.
  constexpr std::size_t kReportCost = 16 << 10;
  if (!context_.threaded) return true;
  const Needs needs = needs_of(request);
  const bool is_cheap =
      needs == Needs::kKeys || needs == Needs::kOwner || needs == Needs::kUser ||
      needs == Needs::kUserOrAsking || needs == Needs::kLogin ||
      (needs == Needs::kNothing && etcd_method_of(request) != etcd::Method::kMetrics);
  const std::size_t cost =
      (is_cheap ? kRequestCost : kReportCost) + request.target.size() + request.body.size();
  return enter_window({connection, cost});
}

bool ClientLoop::admit_message(std::uint64_t connection, std::size_t bytes) {
  return !context_.threaded || enter_window({connection, kRequestCost + bytes, true});
}

bool ClientLoop::enter_window(const Entrant& entrant) {
  if (bytes_in_window_ >= window_bytes_) {
    const Sender sender{clients_.at(entrant.connection).name.number(), entrant.connection};
    awaiting_window_.push(sender, entrant.cost, {sender.client, entrant});
    return false;
  }
  bytes_in_window_ += entrant.cost;
  bytes_for_next_receipt_ += entrant.cost;
  if (bytes_for_next_receipt_ >= window_bytes_ / 4) {
    side_.to_main().call([this, bytes = std::exchange(bytes_for_next_receipt_, 0)] {
      side_.from_main().call(&ClientLoop::leave_window, this, bytes);
    });
  }
  return true;
}

void ClientLoop::leave_window(std::size_t bytes) {
  bytes_in_window_ -= bytes;
  while (bytes_in_window_ < window_bytes_ && !awaiting_window_.empty()) {
    const auto [client, next] = awaiting_window_.pop();
    const std::size_t expected = bytes_in_window_ + next.cost;
    next.is_message ? http_.proceed_messages(next.connection) : http_.proceed(next.connection);
    // The requests behind the first have entered too.
    if (bytes_in_window_ > expected) awaiting_window_.charge(client, bytes_in_window_ - expected);
  }
}

// --- Requests and answers -----------------------------------------------------------------------

void ClientLoop::handle(const io::HttpRequest& request, io::HttpTicket ticket) {
  Admission caller = *std::exchange(admission_, std::nullopt);
  if (!caller) return http_.respond(ticket, render_refusal(caller.error(), request));
  Client& client = clients_.at(ticket.connection);
  if (client.number == 0 || client.name.user != caller->user)
    set_user(ticket.connection, client, caller->user);
  ParsedRequest parsed = parse_request(request, context_.web_origins);
  if (auto* response = std::get_if<io::HttpResponse>(&parsed)) {
    return http_.respond(ticket, std::move(*response));
  }
  if (const auto details = administrative_details(parsed)) {
    const std::string call =
        std::string(io::method_name(request.method)) + " " + std::string(request.target);
    side_.to_main().call(
        &ClientHandler::audit, &context_.handler, ticket.connection, *caller,
        AuditText{call + *details, call + *administrative_details(parsed, /*with_keys=*/false)},
        subject_of(parsed));
  }
  if (const auto* of_etcd = std::get_if<etcd::Request>(&parsed))
    client.uses_grpc = of_etcd->form == etcd::Form::kGrpc;
  caller->sender = {client.number, ticket.connection, ticket.sequence, client.uses_grpc};
  ClientCall call{ticket, *caller, compressor_.prepare(parsed)};
  side_.to_main().call(&ClientHandler::handle, &context_.handler, std::move(parsed),
                       std::move(call));
}

void ClientLoop::abandoned(io::HttpTicket ticket) {
  side_.to_main().call(&ClientHandler::call_abandoned, &context_.handler, ticket,
                       !clients_.at(ticket.connection).uses_grpc);
}

void ClientLoop::answer(io::HttpTicket ticket, const Outcome& outcome,
                        const AnswerOptions& options) {
  const auto* acquired = std::get_if<LockAcquired>(std::get_if<LockAnswer>(&outcome));
  if (acquired != nullptr && !http_.reaches(ticket)) {
    side_.to_main().call(&ClientHandler::lock_undelivered, &context_.handler, acquired->lease);
    return http_.respond(ticket,
                         render_error(lock_client_unreachable(), options.error_style, leader_));
  }
  io::HttpResponse response = render(outcome, options, leader_);
  if (options.writes && !has_no_result(outcome) && !refuses_share(outcome) &&
      (response.status == 429 || response.status >= 500)) {
    side_.to_main().call(&ClientHandler::write_failed, &context_.handler);
  }
  respond(ticket, std::move(response));
}

void ClientLoop::respond(io::HttpTicket ticket, io::HttpResponse&& response) {
  auto* parts = std::get_if<io::HttpParts>(&response.body);
  if (parts != nullptr && !context_.threaded) {
    *parts = io::released_on_worker(side_.loop(), std::move(*parts));
  }
  http_.respond(ticket, std::move(response));
}

io::HttpResponse ClientLoop::refuse(const io::HttpRefusal& refusal,
                                    const io::HttpRequest* partial) {
  io::HttpResponse response = render_refusal(refusal, partial);
  const std::size_t kind = kind_of(partial == nullptr ? io::HttpRequest() : *partial);
  const auto lock = context_.lock_times();
  context_.times.refused(kind, refusal.status);
  return response;
}

void ClientLoop::answered(std::span<const io::HttpAnswered> answers, Instant now) {
  const auto lock = context_.lock_times();
  for (const io::HttpAnswered& request : answers) {
    const Duration took = now - request.arrived;
    context_.times.answered(request.kind, request.status, took);
    if (took >= context_.slow_request && context_.slow_request > Duration::zero()) {
      const auto client = clients_.find(request.connection);
      side_.to_main().call(&ClientHandler::answered_slowly, &context_.handler, request, took,
                           client != clients_.end() ? client->second.name.user : UserId());
    }
  }
}

}  // namespace anchor::server
