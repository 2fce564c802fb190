#pragma once

#include <memory>
#include <optional>

#include "core/base/fair_queue.h"
#include "core/kv/store/store_jobs.h"
#include "core/replica/replica_state.h"
#include "core/replica/requests/client_requests.h"

namespace anchor {

// Evaluates transactions that only read and need more work than a step has, one at a time. Each
// runs on a copy of the store, so writes go on meanwhile.
class SlicedReads {
 public:
  // Queues a request for a ReadTransaction. Requires: the replica's state is new enough for it.
  void add(RequestId id, const Sender& sender, std::uint64_t work) {
    waiting_.push(sender, work, id);
  }

  // Runs the next slice, and answers its request if that is complete. Call once in each step.
  void advance(ReplicaState& replica, ClientRequests& requests);
  bool busy() const { return job_ || !waiting_.empty(); }

 private:
  // Begins a job for the request, or answers it.
  void begin(const ReplicaState& replica, ClientRequests& requests, RequestId id);

  FairQueue<RequestId> waiting_;
  std::unique_ptr<kv::EvaluateJob> job_;
  RequestId running_;  // the request of that job
};

}  // namespace anchor
