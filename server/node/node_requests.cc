#include "server/node/node_requests.h"

#include <utility>

#include "server/process/system.h"

namespace anchor::server {

RequestId NodeRequests::submit(RequestBody&& body, const Caller& caller, OutcomeCallback&& answered,
                               bool counts_as_write) {
  if (!deadline_) deadline_ = boottime_now() + timeout_;
  const auto* acquire = std::get_if<AcquireLock>(&body);
  const Instant deadline = *deadline_ + (acquire != nullptr ? acquire->wait : Duration());
  const bool is_command = std::holds_alternative<kv::Command>(body);
  const bool writes = is_command || counts_as_write;
  if (writes) ++pending_writes_;
  const RequestId id(++last_id_);
  pending_.insert(id.value(), {std::move(answered), writes, is_command});
  if (is_command) {
    gatherer_.add({id, deadline, std::move(body), caller});
  } else {
    inputs_.emplace_back(std::in_place_type<ClientRequest>, id, deadline, std::move(body), caller);
  }
  return id;
}

void NodeRequests::answer(Reply& reply, Instant now) {
  Pending* found = pending_.find(reply.id.value());
  ANCHOR_ASSERT(found != nullptr, "each request is answered once");
  // The callback may submit another request.
  Pending request = std::move(*found);
  pending_.erase(reply.id.value());
  if (request.gathered) gatherer_.answered();
  if (request.writes) note_write(reply.outcome, now);
  request.answered(std::move(reply.outcome));
}

// Shortages of disk and memory are reported as such, and not as trouble.
void NodeRequests::note_write(const Outcome& outcome, Instant now) {
  --pending_writes_;
  if (has_no_result(outcome)) ++failed_writes_;
  const auto* refused = std::get_if<NotApplied>(&outcome);
  if (refused != nullptr && refused->reason == Refusal::kOverloaded) {
    write_trouble_.note(WriteTrouble::kOverloaded, now);
  }
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  if (applied != nullptr && std::holds_alternative<kv::OverQuota>(applied->result)) {
    write_trouble_.note(WriteTrouble::kOverQuota, now);
  }
}

}  // namespace anchor::server
