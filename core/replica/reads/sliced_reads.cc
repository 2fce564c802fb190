#include "core/replica/reads/sliced_reads.h"

#include <utility>

namespace anchor {
namespace {

const ReadTransaction& transaction_in(const ClientRequests::Request& request) {
  return std::get<ReadTransaction>(std::get<Read>(request.body).of);
}

}  // namespace

void SlicedReads::advance(ReplicaState& replica, ClientRequests& requests) {
  requests.forget_answered(waiting_, [&](auto answered) { waiting_.erase_if(answered); });
  while (!job_ && !waiting_.empty()) begin(replica, requests, waiting_.pop());
  if (!job_) return;
  // The request may have timed out, or its client may have left.
  if (const ClientRequests::Request* request = requests.find(running_)) {
    kv::Work work(replica.options.work_per_step);
    std::optional<kv::CommandResult> result = job_->advance(work);
    requests.charge(running_, replica.options.work_per_step - work.left());
    if (!result) return;
    // The caller may have lost a right since the first slice.
    auto refusal = replica.store.refuse_to_evaluate(*transaction_in(*request), request->caller);
    requests.answer(running_, WriteApplied{*std::move(refusal ? refusal : result)}, replica.now);
  }
  replica.unused_stores.add(job_->take_store());
  job_.reset();
}

void SlicedReads::begin(const ReplicaState& replica, ClientRequests& requests, RequestId id) {
  const ClientRequests::Request* request = requests.take_turn(id, replica.now);
  if (request == nullptr) return;
  if (auto refusal = replica.store.refuse_to_evaluate(*transaction_in(*request), request->caller))
    return requests.answer(id, WriteApplied{*std::move(refusal)}, replica.now);
  job_ = std::make_unique<kv::EvaluateJob>(replica.store, transaction_in(*request));
  running_ = id;
}

}  // namespace anchor
