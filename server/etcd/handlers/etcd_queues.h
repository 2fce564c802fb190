#pragma once

#include "core/etcd/queues.h"
#include "server/etcd/calls/etcd_calls.h"

namespace anchor::etcd {

Status queue_too_long();

// Translates the calls Lock and Campaign for core/etcd/queues.h.
class QueueService {
 public:
  // Both must outlive this object.
  QueueService(Calls& calls, WatchPump& pump) : calls_(calls), queues_(calls.backend(), pump) {}

  void enter(const Call& call, const Request& request);
  void abandon(io::HttpTicket ticket) { queues_.abandon({ticket.connection, ticket.sequence}); }
  // Fails all calls, or only those whose clients insist on a leader.
  void fail_all(const Status& status, bool only_if_leader_needed);
  void turn() { queues_.turn(); }
  void tick(Instant now) { queues_.tick(now); }

 private:
  void respond(const Call& call, bool locks, const std::string& name, const Queues::Answer& answer);
  Status status_for(Queues::Failure failure, bool locks) const;

  Calls& calls_;
  Queues queues_;
  Status dismissal_;  // of the last fail_all()
};

}  // namespace anchor::etcd
