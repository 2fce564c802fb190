#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/kv/types/kv_types.h"

namespace anchor::etcd {

// The renewals that a stream has received, and has not answered yet.
//
// etcd's Go client repeats an unanswered renewal twice a second, which would multiply the load on
// servers that are slow already. So a lease has one query under way, and the next one serves all
// renewals that have arrived meanwhile. No renewal is answered by a query that began before it.
class RenewalQueue {
 public:
  struct Answer {
    kv::LeaseId id;
    std::int64_t ttl = 0;  // zero if there is no such lease
  };

  bool empty() const { return renewals_.empty(); }
  void add(kv::LeaseId id) {
    const auto [lease, is_new] = leases_.try_emplace(id);
    lease->second.waiting.push_back(&renewals_.emplace_back(Renewal{{id}}));
    if (is_new) due_.push_back(id);
  }

  bool has_query_due() const { return !due_.empty(); }
  // Returns the lease to renew. Requires: has_query_due().
  kv::LeaseId begin_query() {
    const kv::LeaseId id = due_.front();
    due_.pop_front();
    OfLease& lease = leases_.at(id);
    lease.asked = std::exchange(lease.waiting, {});
    return id;
  }
  void end_query(Answer answer) {
    const OfLease& lease = leases_.at(answer.id);
    for (Renewal* renewal : lease.asked) *renewal = {answer, true};
    if (!lease.waiting.empty()) return due_.push_back(answer.id);
    leases_.erase(answer.id);
  }

  // Returns one answer for each renewal, in their order; nullopt if the next is not known yet.
  std::optional<Answer> take_answer() {
    if (renewals_.empty() || !renewals_.front().is_answered) return std::nullopt;
    const Answer answer = renewals_.front().answer;
    renewals_.pop_front();
    return answer;
  }

 private:
  struct Renewal {
    Answer answer;
    bool is_answered = false;
  };
  // A deque keeps each renewal in its place.
  struct OfLease {
    std::vector<Renewal*> asked;
    std::vector<Renewal*> waiting;
  };

  std::deque<Renewal> renewals_;
  std::map<kv::LeaseId, OfLease> leases_;
  std::deque<kv::LeaseId> due_;
};

}  // namespace anchor::etcd
