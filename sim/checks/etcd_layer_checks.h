#pragma once

#include <cstdint>
#include <map>

#include "sim/checks/etcd_process.h"
#include "sim/checks/etcd_watch_checks.h"
#include "sim/checks/observer_checks.h"
#include "sim/checks/queue_checks.h"

namespace anchor::sim {

// Checks what core/etcd does in one process. History checks the replica's answers to it.
class EtcdLayerChecks {
 public:
  EtcdLayerChecks(const Node& node, const ClusterChecker& checker, const EtcdLimits& limits,
                  QueueLedger& ledger)
      : process_{node, checker, checker.model(), limits}, queues_(process_, ledger) {}

  void take(const EtcdEvent& event, Instant now);
  // Returns whether the request is the layer's own.
  bool requested(const ClientRequest& request);
  void answered(RequestId id, const Outcome& outcome);

 private:
  struct Call {
    EtcdMethod method;
    EtcdProcess::Moment at;
  };

  void on(std::uint64_t client, const EtcdEvent::Called& called);
  void on(std::uint64_t /*client*/, EtcdEvent::Submitting submitting) {
    submitting_ = submitting.id;
  }
  void on(std::uint64_t client, const EtcdEvent::Answered& answer);
  void on(std::uint64_t client, EtcdEvent::Served served);
  void on(std::uint64_t client, EtcdEvent::Drained drained);
  void on(std::uint64_t client, EtcdEvent::Closed closed);
  void on(std::uint64_t client, EtcdEvent::Unavailable unavailable);
  void on(std::uint64_t client, EtcdEvent::Ticked ticked);
  void on(std::uint64_t client, const etcd::Queues::Answer& answer) {
    queues_.answered(client, answer);
  }
  void on(std::uint64_t client, const etcd::WatchResponse& response) {
    streams_.at(client).received(response);
  }
  void on(std::uint64_t client, const etcd::Observer::Response& response) {
    observers_.at(client).received(response);
  }
  void check_lead(std::uint64_t client, const EtcdLead& lead,
                  const kv::TransactionDone& done) const;
  void renew_budget();

  EtcdProcess process_;
  QueueChecks queues_;
  std::map<std::uint64_t, Call> calls_;
  std::map<std::uint64_t, EtcdWatchChecks> streams_;
  std::map<std::uint64_t, ObserverChecks> observers_;
  RequestId submitting_;
  std::map<RequestId, bool> own_requests_;  // unanswered; true for those that only catch up
  std::uint64_t quiet_ticks_ = 0;
  // The reads of queues that may still be served before the next call or revision.
  std::size_t budget_ = 0;
  kv::Revision budget_revision_;
};

}  // namespace anchor::sim
