#pragma once

#include <map>
#include <string>

#include "core/etcd/backend.h"

namespace anchor::etcd {

// Deletes the keys that failed calls have put into a queue. Their leases may never expire, so each
// delete is retried until it has a result.
//
// If the outcome of a put is unknown, the key itself proves nothing: another call with the same
// lease may have created it, and hold the lock. Only the put's own log entry does.
class QueueCleanup {
 public:
  explicit QueueCleanup(Backend& backend) : backend_(backend) {}

  // Deletes the key, unless it was written again after `written`.
  void remove(const std::string& key, kv::Revision written);

  // Call when a put was submitted, and when it has its outcome. If that is unknown, the key is
  // removed as soon as this server sees that the put has created it.
  void put_submitted(RequestId id, std::string key);
  void put_answered(RequestId id, const Outcome& outcome);
  // Call after each step of the replica.
  void turn();

 private:
  struct Put {
    std::string key;
    kv::Revision written{};  // zero until this server has applied the put
  };

  void remove_if_created(const Put& put);
  void submit(const kv::Command& removal);

  Backend& backend_;
  std::map<RequestId, Put> unanswered_;
  std::map<RequestId, Put> unknown_;
};

}  // namespace anchor::etcd
