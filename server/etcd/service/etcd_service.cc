#include "server/etcd/service/etcd_service.h"

#include <utility>

#include "core/etcd/watch_session.h"
#include "server/etcd/handlers/etcd_probes.h"
#include "server/etcd/handlers/etcd_queues.h"
#include "server/etcd/handlers/etcd_scans.h"
#include "server/etcd/service/auto_compaction.h"

namespace anchor::etcd {

struct Service::Parts {
  Parts(uv_loop_t* loop, server::Responder& http, server::Passwords& hashes,
        const server::EtcdLimits& limits, Handlers handlers)
      : health(std::move(handlers.health)),
        limit_reached(std::move(handlers.limit_reached)),
        passwords(hashes),
        calls(loop, http, std::move(handlers.denied), limits),
        scans(calls, streams, std::move(handlers.warn)) {}

  // Returns why this server answers no calls now; nullopt if it does.
  std::optional<Status> unavailable() const {
    if (!calls.has_node()) return status_of(server::not_in_cluster(), false);
    const server::Node& node = calls.node();
    if (node.removed()) return status_of(server::removed_from_cluster(), false);
    if (!node.rights_known()) return status_of(server::rights_unknown(), false);
    if (!node.serves()) return status_of(server::state_distrusted(), false);
    return std::nullopt;
  }
  void fail_waiting_calls(const Status& status, bool only_if_leader_needed = false) {
    streams.fail_all(status, only_if_leader_needed);
    if (queues) queues->fail_all(status, only_if_leader_needed);
  }
  void compact_if_due(Instant now);

  std::function<std::vector<server::HealthCheck>()> health;
  std::function<void(const std::string&)> limit_reached;
  server::Passwords& passwords;
  Calls calls;
  Streams streams{calls};
  Scans scans;
  AutoCompaction compaction{calls.limits()};
  // These exist together with the node.
  WatchPump* pump = nullptr;
  std::optional<WatchSessions> watches;
  std::optional<QueueService> queues;
  bool draining = false;
  Instant next_check{};
};

Service::Service(uv_loop_t* loop, server::Responder& http, server::Passwords& passwords,
                 const server::EtcdLimits& limits, Handlers handlers)
    : parts_(std::make_unique<Parts>(loop, http, passwords, limits, std::move(handlers))) {}

Service::~Service() = default;

void Service::set_node(server::Node& node, WatchPump& pump) {
  parts_->calls.set_node(node);
  parts_->watches.emplace(parts_->calls.backend(), pump,
                          WatchLimits{parts_->calls.limits().progress_interval});
  parts_->queues.emplace(parts_->calls, pump);
  parts_->pump = &pump;
}

bool Service::serves() const {
  return !parts_->unavailable();
}

void Service::handle(const Request& request, const server::ClientCall& from) {
  Calls& calls = parts_->calls;
  const Call call{from.ticket, request.form, from.caller};
  if (request.method == Method::kVersion)
    return calls.http().respond(call.ticket, render_version());
  if (request.method == Method::kProbe) {
    const server::Node* node = calls.has_node() ? &calls.node() : nullptr;
    return calls.http().respond(call.ticket, render_probe(*request.probe, parts_->health(), node));
  }
  if (const auto status = parts_->unavailable()) return calls.fail(call, *status);
  if (request.needs_leader && !calls.node().raft().leader()) return calls.fail(call, no_leader());
  // A server that has just joined would report that access control is off.
  if (request.method == Method::kAuthStatus && !calls.node().rights_known())
    return calls.fail(call, no_leader());
  // gRPC clients leave by themselves, and would not repeat a write that was on its way.
  const bool lasts = answers_in_stream(request.method) || waits_in_queue(request.method);
  const bool finishes = request.form == Form::kGrpc && !lasts;
  if (parts_->draining && !finishes) return calls.fail(call, server_stopped());
  if (request.timeout == Duration::zero()) return calls.fail(call, deadline_exceeded());
  if (request.timeout && !lasts) calls.limit_time(call, *request.timeout);
  const auto handler = row_of(request.method).handle;
  ANCHOR_ASSERT(handler != nullptr, "the other methods were answered before");
  handler({call, request, from.values, calls, parts_->streams, parts_->scans, *parts_->queues,
           *parts_->watches, *parts_->pump, parts_->passwords, parts_->limit_reached});
}

void Service::take_message(io::HttpTicket ticket, Decoded message) {
  parts_->streams.take(ticket, std::move(message));
}

void Service::end_messages(io::HttpTicket ticket) {
  parts_->streams.end_input(ticket);
}

void Service::abandon(io::HttpTicket ticket) {
  if (parts_->queues) parts_->queues->abandon(ticket);
  parts_->calls.abandon(ticket);
}

void Service::Parts::compact_if_due(Instant now) {
  const kv::Store& store = calls.store();
  const auto revision = compaction.due(now, store.revision());
  if (!revision || *revision <= store.compaction() || !calls.node().raft().is_leader()) return;
  calls.node().submit(kv::Command(kv::Compact{*revision}), Caller::server(), [](const Outcome&) {});
}

void Service::follow_pump() {
  if (parts_->queues) parts_->queues->turn();
}

void Service::turn(Instant now) {
  Parts& parts = *parts_;
  if (!parts.calls.has_node()) return;
  parts.calls.turn();
  if (const auto status = parts.unavailable()) {
    parts.fail_waiting_calls(*status);
    parts.calls.backend().forget_told_revision();
  }
  if (now >= parts.next_check) {
    parts.next_check = now + 100ms;
    if (parts.calls.node().no_leader()) parts.fail_waiting_calls(no_leader(), true);
    parts.calls.tick();
    parts.queues->tick(now);
    parts.compact_if_due(now);
    parts.streams.fail_late_streams();
  }
  parts.streams.check_callers();
  parts.watches->turn(now);
}

bool Service::has_work() const {
  return parts_->watches && parts_->watches->has_work();
}

void Service::begin_drain() {
  parts_->draining = true;
  parts_->fail_waiting_calls(server_stopped());
}

void Service::stop() {
  parts_->calls.stop();
}

}  // namespace anchor::etcd
