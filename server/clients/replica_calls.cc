#include "server/clients/replica_calls.h"

#include <utility>
#include <variant>

#include "server/api/member_routes.h"
#include "server/api/snapshot_routes.h"

namespace anchor::server {

void ReplicaCalls::take(ReplicaRequest&& request, io::HttpTicket ticket, const Caller& caller) {
  if (request.redirect_target && !node_.raft().is_leader()) {
    const bool uses_tls = http_.peer_of(ticket.connection)->uses_tls;
    return http_.respond(ticket, render_redirect(request, node_.leader(), uses_tls));
  }
  const bool locks = std::holds_alternative<AcquireLock>(request.body);
  const bool writes = request.answer.writes;
  const RequestId id = node_.requests().submit(
      std::visit([](auto& body) { return RequestBody(std::move(body)); }, request.body), caller,
      [this, ticket, caller, locks,
       options = std::move(request.answer)](Outcome&& outcome) mutable {
        if (locks) locking_.erase(ticket);
        const auto* lock = std::get_if<LockAnswer>(&outcome);
        const bool held = lock != nullptr && std::holds_alternative<LockBusy>(*lock);
        if (refuses(ticket, caller, outcome, options.error_style, held)) return;
        http_.answer(ticket, std::move(outcome), std::move(options));
      },
      writes);
  if (locks) locking_.emplace(ticket, id);
}

// A watch without a start revision begins after the revision that a read finds now. A watch that
// seems forbidden reads first too, since the right may be new.
void ReplicaCalls::take(const WatchRequest& request, io::HttpTicket ticket, const Caller& caller) {
  if (request.from && !node_.access().check(caller, kv::Right::kRead, request.keys.range())) {
    return watches_.open(request, *request.from, ticket, caller);
  }
  node_.submit(
      Read{.of = request.keys.range()}, caller, [this, request, ticket, caller](Outcome&& outcome) {
        if (refuses(ticket, caller, outcome, request.error_style, true)) return;
        if (const auto* read = std::get_if<RangeRead>(&outcome)) {
          const kv::Revision before = request.to ? node_.store().oldest_readable() : read->revision;
          return watches_.open(request, request.from.value_or(before.next()), ticket, caller);
        }
        http_.answer(ticket, std::move(outcome), {.error_style = request.error_style});
      });
}

// Reads first: then this server has everything that was acknowledged before, on any server. Without
// a quorum the read fails, and the snapshot has what this server knows.
void ReplicaCalls::take(const SnapshotRequest& asked, io::HttpTicket ticket, const Caller& caller) {
  node_.catch_up([this, asked, ticket, caller](bool caught_up) {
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

// Reads first, so that a backup never takes a server that is cut off for a cluster without writes,
// and a revoked right counts immediately.
void ReplicaCalls::take(const LogRequest& request, io::HttpTicket ticket, const Caller& caller) {
  node_.submit(Read{.of = std::string()}, Caller::server(caller.sender),
               [this, request, ticket, caller](Outcome&& read) {
                 if (!std::holds_alternative<ReadDone>(read)) {
                   return http_.answer(ticket, std::move(read), {.error_style = ErrorStyle::kJson});
                 }
                 const auto answer = [this, ticket](LogRequests::Answer excerpt) {
                   http_.respond(ticket, render_log(std::move(excerpt)));
                 };
                 const auto denied = node_.access().check(caller, kv::Right::kBackup);
                 if (denied) return answer(std::unexpected(deny_(ticket, caller, *denied)));
                 entries_.take(request, caller.sender, answer);
               });
}

// The read checks the right, and makes this server current.
void ReplicaCalls::take(const kv::UsageQuery& request, io::HttpTicket ticket,
                        const Caller& caller) {
  usages_.read_begun(ticket, true);
  node_.submit(Read{.of = kv::KeyRange::of_prefix(request.prefix)}, caller,
               [this, request, ticket, caller](Outcome&& read) {
                 if (std::holds_alternative<RangeRead>(read) && !waits_ended_)
                   return count_usage(request, ticket, caller);
                 usages_.answered(ticket);
                 if (refuses(ticket, caller, read, ErrorStyle::kJson, true)) return;
                 http_.answer(ticket, std::move(read), {.error_style = ErrorStyle::kJson});
               });
}

void ReplicaCalls::count_usage(const kv::UsageQuery& request, io::HttpTicket ticket,
                               const Caller& caller) {
  const kv::Store& store = node_.store();
  const auto response = std::make_shared<io::HttpResponse>();
  const bool monitors = !store.access().check(caller, kv::Right::kMonitor);
  auto work = [request, response, monitors,
               state = std::optional(std::pair(store.tree(), store.history()))]() mutable {
    *response = render_usage(kv::usage_of(state->first, state->second, request), monitors);
    state.reset();  // it may be the last holder of many keys
  };
  auto done = [this, response, ticket, caller](const AnswerQueue::Ended& job) {
    usages_.answered(ticket);
    node_.requests().note_job(caller.sender, {}, job.worked);
    http_.respond(
        ticket, job.has_run ? std::move(*response) : render_error(overloaded(), ErrorStyle::kJson));
  };
  node_.requests().costs().of(caller.sender).folder = KeyFolder(request.prefix);
  usages_.add(ticket,
              {std::move(work), std::move(done), caller.sender.client,
               store.count(kv::KeyRange::of_prefix(request.prefix)) + store.history().size()});
}

void ReplicaCalls::take(const raft::AdminRequest& request, io::HttpTicket ticket,
                        const Caller& caller) {
  node_.submit(request, caller, [this, request, ticket, caller](const Outcome& outcome) {
    if (const kv::Denied* denied = denial_in(outcome)) {
      return http_.respond(ticket, render_admin_error(deny_(ticket, caller, *denied)));
    }
    auto known = node_.leader();
    if (const auto* done = std::get_if<AdminDone>(&outcome)) {
      const auto* to = std::get_if<raft::LeadershipTransferred>(&done->answer);
      if (to != nullptr) known = node_.address_of(to->leader);
    }
    http_.respond(ticket, render_admin(request, outcome, known));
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
