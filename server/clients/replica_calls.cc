#include "server/clients/replica_calls.h"

#include <utility>
#include <variant>

#include "io/http/owners_json.h"
#include "server/api/member_routes.h"

namespace anchor::server {

void ReplicaCalls::take(ReplicaRequest&& request, const ClientCall& call) {
  if (request.redirect_target && !node_.raft().is_leader()) {
    const bool uses_tls = http_.peer_of(call.ticket.connection)->uses_tls;
    return http_.respond(call.ticket, render_redirect(request, node_.leader(), uses_tls));
  }
  const bool locks = std::holds_alternative<AcquireLock>(request.body);
  const bool writes = request.answer.writes;
  // The callback does not copy the call's values.
  const RequestId id = node_.requests().submit(
      std::visit([](auto& body) { return RequestBody(std::move(body)); }, request.body),
      call.caller,
      [this, ticket = call.ticket, caller = call.caller, locks,
       options = std::move(request.answer)](Outcome&& outcome) mutable {
        if (locks) locking_.erase(ticket);
        const auto* lock = std::get_if<LockAnswer>(&outcome);
        const bool held = lock != nullptr && std::holds_alternative<LockBusy>(*lock);
        if (refuses(ticket, caller, outcome, options.error_style, held)) return;
        http_.answer(ticket, std::move(outcome), std::move(options));
      },
      call.values, writes);
  if (locks) locking_.emplace(call.ticket, id);
}

// A watch without a start revision begins after the revision that a read finds now. A watch that
// seems forbidden reads first too, since the right may be new.
void ReplicaCalls::take(const WatchRequest& request, const ClientCall& call) {
  if (request.from && !node_.access().check(call.caller, kv::Right::kRead, request.keys.range())) {
    return watches_.open(request, *request.from, call.ticket, call.caller);
  }
  const auto open = [this, request, call](Outcome&& outcome) {
    if (refuses(call.ticket, call.caller, outcome, request.error_style, true)) return;
    if (const auto* read = std::get_if<RangeRead>(&outcome)) {
      const kv::Revision before = request.to ? node_.store().oldest_readable() : read->revision;
      return watches_.open(request, request.from.value_or(before.next()), call.ticket, call.caller);
    }
    http_.answer(call.ticket, std::move(outcome), {.error_style = request.error_style});
  };
  node_.submit(Read{.of = request.keys.range()}, call.caller, open);
}

// Reads first: then this server has everything that was acknowledged before, on any server. Without
// a quorum the read fails, and the snapshot has what this server knows.
void ReplicaCalls::take(const SnapshotRequest& asked, const ClientCall& call) {
  node_.catch_up([this, asked, ticket = call.ticket, caller = call.caller](bool caught_up) {
    const SnapshotRequest request{asked.wants_file, !caught_up, asked.known_level};
    const auto answer = [this, request, ticket](const SnapshotRequests::Answer& snapshot) {
      http_.respond(ticket, render_snapshot(request, snapshot));
    };
    if (const auto denied = node_.access().check(caller, request.right())) {
      return answer(std::unexpected(deny_(ticket, caller, *denied)));
    }
    snapshots_.take({request, caller, answer, [this, ticket] { http_.resume(ticket); }});
  });
}

void ReplicaCalls::when_current(const ClientCall& call, kv::Right right,
                                std::function<void()> then) {
  auto check = [this, call, right, then = std::move(then)](Outcome&& read) {
    if (!std::holds_alternative<ReadDone>(read))
      return http_.answer(call.ticket, std::move(read), {.error_style = ErrorStyle::kJson});
    const auto denied = node_.access().check(call.caller, right);
    if (!denied) return then();
    http_.respond(call.ticket,
                  render_error(deny_(call.ticket, call.caller, *denied), ErrorStyle::kJson));
  };
  node_.submit(Read{.of = std::string()}, Caller::server(call.caller.sender), std::move(check));
}

// A backup must not take a server that is cut off for a cluster without writes.
void ReplicaCalls::take(const LogRequest& request, const ClientCall& call) {
  when_current(call, kv::Right::kBackup, [this, request, call] {
    entries_.take(request, call.caller.sender, [this, call](LogRequests::Answer excerpt) {
      http_.respond(call.ticket, render_log(std::move(excerpt)));
    });
  });
}

// This server must have applied the delete and the compaction.
void ReplicaCalls::take(PurgeRequest /*request*/, const ClientCall& call) {
  when_current(call, kv::Right::kOperate, [this, call] {
    purges_.take([this, call](const PurgeRequests::Answer& purged) {
      http_.respond(call.ticket, render_purge(purged));
    });
  });
}

// A client that edits an outdated list of excluded prefixes would remove the new ones.
void ReplicaCalls::take(CompressionRequest /*request*/, const ClientCall& call) {
  when_current(call, kv::Right::kMonitor, [this, call] {
    http_.respond(call.ticket, render_compression(node_.store(), call.caller));
  });
}

void ReplicaCalls::take(const QuotasRequest& request, const ClientCall& call) {
  when_current(call, request.right(), [this, request, call] {
    http_.respond(call.ticket, render_quotas(request, node_.store(), call.caller));
  });
}

// The read checks the right, and makes this server current.
void ReplicaCalls::take(const kv::UsageQuery& request, const ClientCall& call) {
  usages_.read_begun(call.ticket, true);
  node_.submit(Read{.of = kv::KeyRange::of_prefix(request.prefix)}, call.caller,
               [this, request, call](Outcome&& read) {
                 if (std::holds_alternative<RangeRead>(read) && !waits_ended_)
                   return count_usage(request, call);
                 usages_.answered(call.ticket);
                 if (refuses(call.ticket, call.caller, read, ErrorStyle::kJson, true)) return;
                 http_.answer(call.ticket, std::move(read), {.error_style = ErrorStyle::kJson});
               });
}

void ReplicaCalls::count_usage(const kv::UsageQuery& request, const ClientCall& call) {
  const kv::Store& store = node_.store();
  const auto response = std::make_shared<io::HttpResponse>();
  const bool monitors = !store.access().check(call.caller, kv::Right::kMonitor);
  auto work = [request, response, monitors, owners = io::owners_json(store, call.caller),
               state = std::optional(std::pair(store.tree(), store.history()))]() mutable {
    *response = render_usage(kv::usage_of(state->first, state->second, request), owners, monitors);
    state.reset();  // it may be the last holder of many keys
  };
  auto done = [this, response, call](const AnswerQueue::Ended& job) {
    usages_.answered(call.ticket);
    node_.requests().note_job(call.caller.sender, {}, job.worked);
    if (!job.has_run) *response = render_error(overloaded(), ErrorStyle::kJson);
    http_.respond(call.ticket, std::move(*response));
  };
  node_.requests().costs().of(call.caller.sender).folder = KeyFolder(request.prefix);
  usages_.add(call.ticket,
              {std::move(work), std::move(done), call.caller.sender.client,
               store.count(kv::KeyRange::of_prefix(request.prefix)) + store.history().size()});
}

void ReplicaCalls::take(const raft::AdminRequest& request, const ClientCall& call) {
  node_.submit(request, call.caller, [this, request, call](const Outcome& outcome) {
    if (const kv::Denied* denied = denial_in(outcome)) {
      return http_.respond(call.ticket,
                           render_admin_error(deny_(call.ticket, call.caller, *denied)));
    }
    auto known = node_.leader();
    if (const auto* done = std::get_if<AdminDone>(&outcome)) {
      const auto* to = std::get_if<raft::LeadershipTransferred>(&done->answer);
      if (to != nullptr) known = node_.address_of(to->leader);
    }
    http_.respond(call.ticket, render_admin(request, outcome, known));
  });
}

bool ReplicaCalls::refuses(io::HttpTicket ticket, const Caller& caller, const Outcome& outcome,
                           ErrorStyle style, bool waits) {
  const kv::Denied* denied = denial_in(outcome);
  if (denied == nullptr && !(waits && waits_ended_)) return false;
  const ApiError error = denied != nullptr ? deny_(ticket, caller, *denied) : shutting_down();
  http_.respond(ticket, render_error(error, style));
  return true;
}

void ReplicaCalls::abandon(io::HttpTicket ticket, bool may_listen) {
  node_.requests().abandon_call({0, ticket.connection, ticket.sequence}, may_listen);
  usages_.abandon(ticket);
}

void ReplicaCalls::end_lease(kv::LeaseId lease) {
  node_.submit(kv::Command(kv::RevokeLease{lease}), Caller::server(), [](const Outcome&) {});
}

void ReplicaCalls::end_waits() {
  watches_.end();
  snapshots_.end();
  waits_ended_ = true;
  for (const auto& [ticket, id] : locking_) node_.requests().abandon(id);
}

}  // namespace anchor::server
