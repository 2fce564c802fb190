#include "server/etcd/handlers/etcd_queues.h"

#include <utility>

#include "server/process/system.h"

namespace anchor::etcd {

Status queue_too_long() {
  return {Code::kResourceExhausted, "more than 65,536 keys begin with this name"};
}

void QueueService::enter(const Call& call, const Request& request) {
  pb::CampaignRequest asked;
  if (!calls_.take_message(call, request, asked)) return;
  if (kv::key_in_queue(asked.name(), INT64_MIN).size() > kv::kKeyBytes ||
      asked.value().size() > kv::kValueBytes) {
    return calls_.fail(call, request_too_large());
  }
  const bool locks = request.method == Method::kLock;
  Queues::Entry entry{.name = asked.name(),
                      .lease = kv::lease_of_etcd_id(asked.lease()),
                      .value = Bytes::copy_of(locks ? "" : asked.value()),
                      .caller = call.caller,
                      .needs_leader = request.needs_leader};
  if (request.timeout) entry.deadline = server::boottime_now() + *request.timeout;
  queues_.enter({call.ticket.connection, call.ticket.sequence}, std::move(entry),
                std::bind_front(&QueueService::respond, this, call, locks, asked.name()));
}

void QueueService::fail_all(const Status& status, bool only_if_leader_needed) {
  dismissal_ = status;
  queues_.dismiss(only_if_leader_needed);
}

void QueueService::respond(const Call& call, bool locks, const std::string& name,
                           const Queues::Answer& answer) {
  if (const auto* outcome = std::get_if<Outcome>(&answer))
    return calls_.fail(call, calls_.status_of(call, *outcome));
  if (const auto* failure = std::get_if<Queues::Failure>(&answer))
    return calls_.fail(call, status_for(*failure, locks));
  const auto& acquired = std::get<Queues::Acquired>(answer);
  if (locks) {
    pb::LockResponse response;
    *response.mutable_header() = calls_.header_for(acquired);
    response.set_key(acquired.leader.key);
    return calls_.answer(call, std::move(response));
  }
  pb::CampaignResponse response;
  *response.mutable_header() = calls_.header_for(acquired);
  pb::LeaderKey& leader = *response.mutable_leader();
  leader.set_name(name);
  leader.set_key(acquired.leader.key);
  leader.set_rev(static_cast<std::int64_t>(acquired.leader.created.value()));
  leader.set_lease(kv::etcd_id_of(acquired.leader.lease));
  calls_.answer(call, std::move(response));
}

Status QueueService::status_for(Queues::Failure failure, bool locks) const {
  switch (failure) {
    case Queues::Failure::kKeyGone:
      return {Code::kUnknown,
              locks ? "mutex: session is expired" : "election: the lease has ended"};
    case Queues::Failure::kTooManyKeys:
      return queue_too_long();
    case Queues::Failure::kTooManyCalls:
      return too_many_requests();
    case Queues::Failure::kDeadline:
      return deadline_exceeded();
    case Queues::Failure::kAbandoned:
      return {Code::kUnknown, "context canceled"};
    case Queues::Failure::kDismissed:
      break;
  }
  return dismissal_;
}

}  // namespace anchor::etcd
