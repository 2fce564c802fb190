#include "core/replica/sliced_reads.h"

#include <utility>

namespace anchor {

bool SlicedReads::take_work_for(const ReplicaState& replica, const kv::Transaction& transaction) {
  const std::uint64_t needed = replica.store.work_of(transaction);
  if (needed > work_.left()) return false;
  work_.spend(needed);
  return true;
}

// The queue has work of its own, so that small transactions cannot starve it.
void SlicedReads::advance(ReplicaState& replica, ClientRequests& requests) {
  kv::Work work(replica.options.work_per_step);
  while (!waiting_.empty() && !work.exhausted()) {
    // The request may have timed out, or was refused because the state may be wrong.
    if (const ClientRequests::Request* request = requests.find(waiting_.front())) {
      std::optional<kv::CommandResult> result = run_slice(replica, *request, work);
      if (!result) return;
      requests.answer(waiting_.front(), WriteApplied{*std::move(result)}, replica.now);
    }
    waiting_.pop_front();
    if (!job_) continue;
    replica.unused_stores.add(job_->take_store());
    job_.reset();
    return;  // copying the store is work too: one job in each step
  }
}

std::optional<kv::CommandResult> SlicedReads::run_slice(const ReplicaState& replica,
                                                        const ClientRequests::Request& request,
                                                        kv::Work& work) {
  const kv::Store& store = replica.store;
  const auto& transaction = std::get<ReadTransaction>(std::get<Read>(request.body).of);
  if (!job_) {
    const std::uint64_t needed = store.work_of(*transaction);
    if (needed <= replica.options.work_per_step) {
      work.spend(needed);
      return store.evaluate(*transaction, request.caller);
    }
    if (auto refusal = store.refuse_to_evaluate(*transaction, request.caller)) return refusal;
    job_ = std::make_unique<kv::EvaluateJob>(store, transaction);
  }
  std::optional<kv::CommandResult> result = job_->advance(work);
  if (!result) return std::nullopt;
  // The caller may have lost a right since the first slice.
  auto refusal = store.refuse_to_evaluate(*transaction, request.caller);
  return refusal ? std::move(refusal) : std::move(result);
}

}  // namespace anchor
