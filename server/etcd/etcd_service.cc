#include "server/etcd/etcd_service.h"

#include <utility>

#include "server/etcd/etcd_cluster.h"
#include "server/etcd/etcd_keys.h"
#include "server/etcd/etcd_leases.h"
#include "server/etcd/etcd_watches.h"

namespace anchor::etcd {

struct Service::Parts {
  Parts(uv_loop_t* loop, server::Responder& http, Handlers handlers)
      : health(std::move(handlers.health)),
        limit_reached(std::move(handlers.limit_reached)),
        calls(loop, http, std::move(handlers.denied)) {}

  // Returns why this server answers no calls now; nullopt if it does.
  std::optional<Status> unavailable() const {
    if (!calls.has_node()) return status_of(server::not_in_cluster(), false);
    const server::Node& node = calls.node();
    if (node.removed()) return status_of(server::removed_from_cluster(), false);
    if (!node.rights_known()) return status_of(server::rights_unknown(), false);
    if (!node.serves()) return status_of(server::state_distrusted(), false);
    return std::nullopt;
  }
  void dispatch(const Call& call, const Request& request);

  std::function<std::vector<server::HealthCheck>()> health;
  std::function<void(const std::string&)> limit_reached;
  Calls calls;
  Streams streams{calls};
  std::optional<WatchService> watches;  // exists together with the node
  bool draining = false;
  Instant next_check{};
};

Service::Service(uv_loop_t* loop, server::Responder& http, Handlers handlers)
    : parts_(std::make_unique<Parts>(loop, http, std::move(handlers))) {}

Service::~Service() = default;

void Service::set_node(server::Node& node, server::WatchPump& pump) {
  parts_->calls.set_node(node);
  parts_->watches.emplace(parts_->streams, pump);
}

bool Service::serves() const {
  return !parts_->unavailable();
}

void Service::handle(const Request& request, io::HttpTicket ticket, const Caller& caller) {
  Calls& calls = parts_->calls;
  const Call call{ticket, request.form, caller};
  if (request.method == Method::kVersion) return calls.http().respond(ticket, render_version());
  if (request.method == Method::kHealth) {
    return calls.http().respond(ticket, etcd::render_health(parts_->health()));
  }
  if (const auto status = parts_->unavailable()) return calls.fail(call, *status);
  if (request.needs_leader && !calls.node().raft().leader()) return calls.fail(call, no_leader());
  // gRPC clients leave by themselves, and would not repeat a write that was on its way.
  const bool finishes = request.form == Form::kGrpc && !is_stream(request.method);
  if (parts_->draining && !finishes) return calls.fail(call, server_stopped());
  if (request.timeout == Duration::zero()) return calls.fail(call, deadline_exceeded());
  if (request.timeout && !is_stream(request.method)) calls.limit_time(call, *request.timeout);
  parts_->dispatch(call, request);
}

void Service::Parts::dispatch(const Call& call, const Request& request) {
  switch (request.method) {
    case Method::kRange:
      return range(calls, call, request);
    case Method::kPut:
      return put(calls, call, request);
    case Method::kDeleteRange:
      return delete_range(calls, call, request);
    case Method::kTxn:
      return txn(calls, call, request);
    case Method::kCompact:
      return compact(calls, call, request);
    case Method::kWatch:
      return watches->open(call, request);
    case Method::kLeaseGrant:
      return lease_grant(calls, call, request);
    case Method::kLeaseRevoke:
      return lease_revoke(calls, call, request);
    case Method::kLeaseKeepAlive:
      return lease_keep_alive(streams, call, request);
    case Method::kLeaseTimeToLive:
      return lease_time_to_live(calls, call, request);
    case Method::kLeaseLeases:
      return lease_leases(calls, call);
    case Method::kMemberList:
      return member_list(calls, call, request);
    case Method::kStatus:
      return status(calls, call);
    case Method::kAlarm:
      return alarm(calls, call, request);
    case Method::kDefragment:  // anchor's files need none
      return calls.answer(call, calls.known_revision());
    case Method::kAuthenticate:
      return authenticate(calls, call, limit_reached);
    case Method::kAuthStatus:
      return auth_status(calls, call);
    case Method::kVersion:
    case Method::kHealth:
    case Method::kUnimplemented:
      break;
  }
  ANCHOR_ASSERT(false, "the other methods were answered before");
}

void Service::take_message(io::HttpTicket ticket, Decoded message) {
  parts_->streams.take(ticket, std::move(message));
}

void Service::end_messages(io::HttpTicket ticket) {
  parts_->streams.end_input(ticket);
}

void Service::turn(Instant now) {
  Parts& parts = *parts_;
  if (!parts.calls.has_node()) return;
  parts.calls.turn();
  if (const auto status = parts.unavailable()) {
    parts.streams.fail_all(*status);
    parts.calls.forget_told_revision();
  }
  if (now >= parts.next_check) {
    parts.next_check = now + 100ms;
    if (parts.calls.node().no_leader()) parts.streams.fail_all(no_leader(), true);
    parts.calls.fail_late_calls();
    parts.streams.fail_late_streams();
  }
  parts.streams.check_callers();
  parts.watches->turn(now);
}

void Service::begin_drain() {
  parts_->draining = true;
  parts_->streams.fail_all(server_stopped());
}

void Service::stop() {
  parts_->calls.stop();
}

}  // namespace anchor::etcd
