#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/kv/store/store.h"
#include "core/replica/locks/lock_request.h"
#include "sim/model/model.h"

namespace anchor::sim {

// Checks that a lock has one holder at a time, that each holder's token is higher than the ones
// before, and that clients get the lock in the order of the queue. A client holds the lock until it
// asks to release it, or until its lease may have ended by the slowest clock that is allowed,
// counted from its last successful request to keep the lease alive. Also checks that a client that
// has stopped waiting, for any reason, does not block others.
class LockChecks {
 public:
  // `max_drift_ppm` has the same meaning as for LeaseChecks.
  explicit LockChecks(std::optional<std::uint32_t> max_drift_ppm) : max_drift_(max_drift_ppm) {}
  void stop_timing() { max_drift_.reset(); }

  // Checks a lock that a client is given now. `model` has all entries up to `commit_index`.
  void acquired(const AcquireLock& request, const LockAcquired& lock, const Model& model,
                raft::Index commit_index, Instant now);
  // Records that a request, sent at `asked`, kept the lease alive.
  void kept(kv::LeaseId lease, Instant asked);
  // Call when the holder asks to release the lock.
  void released(const ReleaseLock& release) { released_.emplace(release.name, release.token); }
  // Checks the answer to a release that was sent at the commit index `called`.
  static void check_release(const ReleaseLock& release, bool held, const Model& model,
                            raft::Index called, raft::Index commit_index);
  // Call with the keys that a client's command has changed. Nothing is promised for a lock whose
  // queue is among them.
  void client_changed(const std::vector<std::string>& keys);

  // Returns whether a request keeps its place in the lock's queue for at least its TTL.
  bool has_reliable_queue(const std::string& name) const {
    return max_drift_ && !disturbed_.contains(name);
  }
  // Returns the name of a lock that is blocked: its queue has an entry that was given to no client.
  // Returns an empty string if there is none besides those in `excused`. Requires: no client waits
  // for a lock.
  std::string blocked(const kv::Store& store, const std::set<std::string>& excused) const;

 private:
  struct Holder {
    kv::Revision token;
    kv::LeaseId lease;
    Duration ttl{};
    Instant kept{};
  };

  bool over(const Holder& holder, Instant now) const;

  std::optional<std::uint32_t> max_drift_;
  // By name: the client that was given the lock last.
  std::map<std::string, Holder> holders_;
  std::set<std::pair<std::string, kv::Revision>> released_;
  std::set<std::string> disturbed_;
};

}  // namespace anchor::sim
