#pragma once

#include <deque>
#include <memory>

#include "core/kv/store/store_jobs.h"
#include "core/replica/client_requests.h"
#include "core/replica/replica_state.h"

namespace anchor {

// Evaluates transactions that only read, with a limited amount of work in each step. Those that
// need more than the step has left wait in a queue. The first of them runs on a copy of the store,
// so writes go on meanwhile.
class SlicedReads {
 public:
  // Call at the beginning of each step.
  void begin_step(const ReplicaState& replica) { work_ = kv::Work(replica.options.work_per_step); }
  // Takes the work for the transaction from this step. Returns false, and takes nothing, if that
  // much is not left.
  bool take_work_for(const ReplicaState& replica, const kv::Transaction& transaction);
  // Queues a request for a ReadTransaction. Requires: the replica's state is new enough for it.
  void add(RequestId id) { waiting_.push_back(id); }

  // Continues with the queue, and answers the requests that are complete. Call once in each step.
  void advance(ReplicaState& replica, ClientRequests& requests);
  bool busy() const { return !waiting_.empty(); }

 private:
  // Runs a slice of the first request. Returns its result if it is complete.
  std::optional<kv::CommandResult> run_slice(const ReplicaState& replica,
                                             const ClientRequests::Request& request,
                                             kv::Work& work);

  kv::Work work_{0};  // for transactions that do not wait
  std::deque<RequestId> waiting_;
  std::unique_ptr<kv::EvaluateJob> job_;  // of the first request
};

}  // namespace anchor
