#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "core/base/time.h"
#include "core/raft/reads.h"
#include "core/replica/reads/past_views.h"
#include "core/replica/reads/sliced_reads.h"
#include "core/replica/replica_io.h"
#include "core/replica/replica_state.h"
#include "core/replica/requests/client_requests.h"

namespace anchor {

// Reads that need a read index from the leader (dissertation 6.4). They wait first until the index
// is requested, then as one batch for the leader's answer, then until the index is applied.
class PendingReads {
 public:
  void add(RequestId read) { unasked_.push_back(read); }
  // Adds a read that already has its index.
  void add_confirmed(RequestId read, raft::Index index);

  // Requests a read index from the leader if that is due, and returns whether it did. Only one
  // request is open at a time, so that load produces larger batches instead of more requests. If
  // there is no answer for a while, or the term changes, the request is repeated. The answer to any
  // attempt is valid for the whole batch, because all its reads arrived before the first attempt.
  // `by_lease`: the leader may answer from its lease.
  bool ask_leader(ReplicaState& replica, bool by_lease);
  // Returns the reads of the open request. Requires: there is one.
  const std::vector<RequestId>& asked() const { return asked_->reads; }
  // Returns whether reads wait for a new request and none is open.
  bool ready_to_ask() const { return !asked_ && !unasked_.empty(); }
  // Returns when the open request must be repeated; nullopt if none is open.
  std::optional<Instant> deadline(const ReplicaState& replica) const;

  // Processes the leader's answer. Returns how new the state at that index is; nullopt if the
  // request was answered already. The answer to any later request of this server counts too: the
  // leader merges waiting requests, and answers only the last.
  std::optional<raft::Freshness> confirm(const raft::ConfirmedRead& answer);
  // Removes and returns the reads that may be served from the state at `applied`.
  std::vector<RequestId> take_confirmed(raft::Index applied);

  // Removes the reads for which `answered` returns true.
  void forget(const std::function<bool(RequestId)>& answered);
  std::size_t size() const;

 private:
  struct Question {
    std::uint64_t first_context = 0;  // of the first attempt
    Instant first_asked{};
    Instant asked{};
    raft::Term term{};
    std::vector<RequestId> reads{};
  };
  struct Confirmed {
    raft::Index index;
    std::vector<RequestId> reads;
  };

  std::vector<RequestId> unasked_;
  std::optional<Question> asked_;
  std::vector<Confirmed> confirmed_;
};

// Tracks the maximum age of a replica's data: the data includes everything that was committed on
// any server before a known time.
class DataAge {
 public:
  // Call when the entry at `index` is applied.
  void applied(raft::Index index) {
    applied_ = index;
    if (!awaited_ || awaited_->index > applied_) return;
    as_of_ = std::max(as_of_, awaited_->as_of);
    awaited_.reset();
  }
  // Records how new the state after an entry is. If the entry is not applied yet, the bound is
  // saved for later, unless one is already pending: a lagging replica might never reach a target
  // that keeps moving.
  void learn(const raft::Freshness& fresh) {
    if (fresh.index <= applied_) {
      as_of_ = std::max(as_of_, fresh.as_of);
    } else if (!awaited_) {
      awaited_ = fresh;
    }
  }

  // Returns the maximum age at `now`; nullopt if it is unknown.
  std::optional<Duration> at(Instant now) const {
    if (as_of_ == Instant()) return std::nullopt;
    return now - as_of_;
  }

 private:
  raft::Index applied_;
  Instant as_of_{};
  std::optional<raft::Freshness> awaited_;
};

// Serves the reads of this server's clients.
class ClientReads {
 public:
  // Call at the beginning of each step.
  void begin_step(const ReplicaState& replica);
  void add(RequestId id, Consistency consistency);
  // Requests read indexes from the leader for the reads that need one.
  void ask_leader(ReplicaState& replica, ClientRequests& requests);
  // Returns whether reads wait for a new request to the leader and none is open.
  bool ready_to_ask() const { return linearizable_.ready_to_ask() || by_lease_.ready_to_ask(); }

  // Processes the leader's answers, and serves the reads whose read index is applied.
  void serve_confirmed(const ReplicaState& replica, ClientRequests& requests,
                       const std::vector<raft::ConfirmedRead>& answers);
  // Serves stale reads. Those that need a newer state are then served as linearizable ones.
  void serve_stale(const ReplicaState& replica, ClientRequests& requests);
  // Continues with the reads for which their step had too little work left. Call once in each step.
  void serve_deferred(ReplicaState& replica, ClientRequests& requests);
  bool runs_slices() const { return sliced_.busy(); }
  void state_replaced() { past_views_.clear(); }

  // Returns the maximum age of the replica's data; nullopt if it is unknown.
  std::optional<Duration> data_age(Instant now) const { return age_.at(now); }
  // Returns when the next step is due even if no input arrives.
  std::optional<Instant> deadline(const ReplicaState& replica) const {
    if (sliced_.busy() || !deferred_.empty()) return replica.now;
    return earlier(earlier(linearizable_.deadline(replica), by_lease_.deadline(replica)),
                   past_views_.deadline(replica.now));
  }
  // Call at the end of a step.
  void forget_answered(const ClientRequests& requests);

 private:
  // Returns the work of a read beyond finding one key; zero if it is denied.
  std::uint64_t work_of(const kv::Store& store, const ClientRequests::Request& request) const;
  // Queues the read if this step has too little work left for it. Returns whether it did.
  bool defer(const ReplicaState& replica, ClientRequests& requests, RequestId id, const Read& read);
  Outcome result_of(const ReplicaState& replica, const Read& read, const Caller& caller);

  PendingReads linearizable_;
  PendingReads by_lease_;
  std::vector<RequestId> stale_;  // received in this step
  SlicedReads sliced_;
  PastViews past_views_;
  kv::Work work_{0};               // of reads that do not wait
  FairQueue<RequestId> deferred_;  // the others
  DataAge age_;
};

}  // namespace anchor
