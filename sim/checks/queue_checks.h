#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "sim/checks/etcd_process.h"

namespace anchor::sim {

// What all servers have done to the keys of etcd's queues. Checks that no server removes a key that
// a client may hold.
class QueueLedger {
 public:
  explicit QueueLedger(const ClusterChecker& checker) : checker_(checker) {}

  // `own`: a server makes the request for one of its queues.
  void requested(const ClientRequest& request, bool own);
  void acquired(const etcd::LeaderKey& leader);
  void follow_commits();
  // Returns the number of requests so far that may have put the key.
  std::size_t puts_of(const std::string& key) const {
    return puts_.contains(key) ? puts_.at(key) : 0;
  }
  bool was_acquired(const std::string& key, kv::Revision created) const {
    return acquired_.contains({key, created});
  }

 private:
  using Life = std::pair<std::string, kv::Revision>;  // a key and its create_revision

  void check_own_change(const std::string& key, raft::Index index, bool claims);

  const ClusterChecker& checker_;
  raft::Index followed_ = checker_.commit_index();
  // By hash: the servers' own commands that delete a key (false), or write it again (true).
  std::map<std::uint64_t, bool> own_commands_;
  std::map<std::string, std::size_t> puts_;
  std::set<Life> acquired_;
  std::set<Life> removed_;
};

// Checks the calls Lock and Campaign of one process.
class QueueChecks {
 public:
  QueueChecks(EtcdProcess& process, QueueLedger& ledger) : process_(process), ledger_(ledger) {}

  void called(std::uint64_t client, const EtcdLock& lock, const Caller& caller);
  void left(std::uint64_t client);
  // For the requests that the server makes for its queues.
  void requested(const ClientRequest& request);
  void settled(RequestId id, const Outcome& outcome);
  void answered(std::uint64_t client, const etcd::Queues::Answer& answer);
  void unavailable() const;
  void ticked();
  std::size_t call_count() const { return calls_.size(); }

 private:
  struct Call {
    EtcdLock asked;
    Caller caller;
    raft::Index committed;  // when it began
    Instant deadline;
    bool over_limit = false;
    bool left = false;
    RequestId put{};  // zero if the call has no lease of its own
    kv::Revision written{};
  };
  // A request that puts a key into a queue.
  struct Put {
    std::string key;
    kv::Revision after;
    // The node's installed snapshots.
    std::uint64_t snapshots = 0;
    kv::Revision written{};  // zero if the outcome is unknown
    bool waited = false;     // its call has seen the key behind another
  };

  static std::string key_of(const Call& call);
  void check_acquired(std::uint64_t client, const Call& call,
                      const etcd::Queues::Acquired& acquired);
  bool explains(const Call& call, etcd::Queues::Failure failure) const;
  // Returns whether the put needs no further check.
  bool check_removed(const Put& put) const;

  EtcdProcess& process_;
  QueueLedger& ledger_;
  std::map<std::uint64_t, Call> calls_;
  std::optional<std::uint64_t> entering_;  // the next request is for this client
  std::map<RequestId, Put> puts_;
};

}  // namespace anchor::sim
