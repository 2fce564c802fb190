#include "server/node/node_requests.h"

#include <algorithm>
#include <utility>

#include "server/process/system.h"

namespace anchor::server {
namespace {

// A longer wait for a turn counts as overload.
constexpr Duration kLongQueue = 250ms;

}  // namespace

RequestId NodeRequests::submit(RequestBody&& body, const Caller& caller, OutcomeCallback&& answered,
                               const PreparedValues& prepared, bool counts_as_write) {
  if (!deadline_) deadline_ = boottime_now() + timeout_;
  Instant deadline = *deadline_;
  if (const auto* acquire = std::get_if<AcquireLock>(&body)) deadline += acquire->wait;
  if (std::holds_alternative<raft::AdminRequest>(body)) deadline += wait_for_change_();
  const bool is_command = std::holds_alternative<kv::Command>(body);
  const bool writes = is_command || counts_as_write;
  if (writes) ++pending_writes_;
  const RequestId id(++last_id_);
  pending_.insert(id.value(),
                  {std::move(answered), writes, is_command, false, deadline != *deadline_,
                   KeyFolder::of(body), caller.sender, *deadline_ - timeout_});
  if (is_command) {
    kv::SharedDictionary dictionary =
        compression_.compress(std::get<kv::Command>(body).body, prepared);
    gatherer_.add({id, deadline, std::move(body), caller, std::move(dictionary)});
  } else {
    inputs_.emplace_back(std::in_place_type<ClientRequest>, id, deadline, std::move(body), caller);
  }
  return id;
}

void NodeRequests::release_gathered(Instant now) {
  gatherer_.release(now, inputs_);
  // The replica must get a request before it hears that the client has left.
  if (abandoned_.empty() || !gatherer_.empty()) return;
  pending_.for_each([this](std::uint64_t id, Pending& request) {
    const auto call = abandoned_.find({request.sender.connection, request.sender.call});
    if (call == abandoned_.end()) return;
    request.abandoned = true;
    inputs_.emplace_back(ClientGone{RequestId(id), call->second});
  });
  abandoned_.clear();
}

void NodeRequests::answer(Reply& reply, Instant now) {
  Pending* found = pending_.find(reply.id.value());
  ANCHOR_ASSERT(found != nullptr, "each request is answered once");
  // The callback may submit another request.
  Pending request = std::move(*found);
  pending_.erase(reply.id.value());
  if (request.gathered) gatherer_.answered();
  if (request.writes) --pending_writes_;
  if (has_no_result(reply.outcome)) {
    if (request.writes) ++failed_writes_;
    if (request.sender.connection != 0 && !request.abandoned && !request.waits_by_design)
      ++failed_calls_;
  }
  if (request.writes && !request.abandoned) note_write(request, reply.outcome, now);
  note_cost(request, reply, now);
  request.answered(std::move(reply.outcome));
}

Duration NodeRequests::oldest_age(Instant now) {
  Instant oldest = now;
  if (pending_.size() == 0) return {};
  pending_.for_each([&](std::uint64_t /*id*/, const Pending& request) {
    if (request.sender.connection != 0 && !request.waits_by_design)
      oldest = std::min(oldest, request.arrived);
  });
  return now - oldest;
}

void NodeRequests::note_cost(const Pending& request, const Reply& reply, Instant now) {
  // The answer to such a request may still take long.
  constexpr std::uint64_t kMuchWork = 1024;
  accounts_.add_work(request.sender.client, request.folder, reply.work);
  const auto* refused = std::get_if<NotApplied>(&reply.outcome);
  if (reply.queued >= kLongQueue ||
      (refused != nullptr && refused->reason == Refusal::kOverloaded && !request.abandoned))
    overload_.note(WriteTrouble::kOverloaded, now);
  if (reply.work < kMuchWork && now - request.arrived < slow_) return;
  CallCosts::Cost& cost = costs_.of(request.sender);
  cost = {request.folder, cost.work + reply.work,
          cost.in_cluster + std::max(now - request.arrived - reply.queued, Duration()),
          cost.writes || request.writes};
}

void NodeRequests::note_job(const Sender& sender, Duration queued, Duration worked) {
  if (queued >= kLongQueue) overload_.note(WriteTrouble::kOverloaded, boottime_now());
  CallCosts::Cost& cost = costs_.of(sender);
  cost.work += costs_.work_of(worked);
  accounts_.add_work(sender.client, cost.folder, costs_.work_of(worked));
}

// Shortages of disk and memory are reported as such, and not as trouble.
void NodeRequests::note_write(const Pending& request, const Outcome& outcome, Instant now) {
  const auto* refused = std::get_if<NotApplied>(&outcome);
  if (refused != nullptr && refused->reason == Refusal::kOverloaded) {
    write_trouble_.note(WriteTrouble::kOverloaded, now);
  }
  if (refuses_share(outcome)) ++refused_shares_;
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  if (applied != nullptr && std::holds_alternative<kv::OverQuota>(applied->result)) {
    write_trouble_.note(WriteTrouble::kOverQuota, now);
    if (request.sender.connection != 0) ++failed_calls_;
  }
}

}  // namespace anchor::server
