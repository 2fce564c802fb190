#pragma once

#include <algorithm>
#include <exception>
#include <list>
#include <map>
#include <mutex>
#include <utility>

#include "cli/http/client.h"
#include "cli/include/anchor/client.h"

namespace anchor::client {

// Lends each call a cli::Client, which has its own connections and its own session.
class Client::Pool {
 public:
  class Loan {
   public:
    // The call stays with `cluster`. If that is zero, it may follow a successor.
    Loan(Pool& pool, raft::ClusterId cluster) : pool_(pool) {
      const std::lock_guard lock(pool_.mutex_);
      if (pool_.idle_.empty()) pool_.idle_.emplace_front(pool_.options_);
      lent_.splice(lent_.begin(), pool_.idle_, pool_.idle_.begin());
      cluster == raft::ClusterId() ? lent_.front().may_follow() : lent_.front().stay_with(cluster);
    }
    ~Loan() {
      // An exception may have interrupted a write, whose sequence number must not be used again.
      if (std::uncaught_exceptions() > exceptions_) return;
      const std::lock_guard lock(pool_.mutex_);
      pool_.idle_.splice(pool_.idle_.begin(), lent_);
    }
    Loan(const Loan&) = delete;
    Loan& operator=(const Loan&) = delete;

    cli::Client& operator*() { return lent_.front(); }
    cli::Client* operator->() { return &lent_.front(); }

   private:
    Pool& pool_;
    std::list<cli::Client> lent_;  // one element
    const int exceptions_ = std::uncaught_exceptions();
  };

  explicit Pool(cli::ClientOptions options) : options_(std::move(options)) {}

  const cli::ClientOptions& options() const { return options_; }
  Loan borrow(raft::ClusterId cluster = {}) { return {*this, cluster}; }

  // In another cluster, the id of a lease may be that of another client's.
  void note_lease(LeaseId lease, raft::ClusterId cluster) {
    const std::lock_guard lock(mutex_);
    auto& [least, most] = granted_.try_emplace(cluster, lease, lease).first->second;
    least = std::min(least, lease);
    most = std::max(most, lease);
  }
  // Returns the cluster that has granted the lease; zero if that is unknown.
  raft::ClusterId cluster_of(LeaseId lease) {
    const std::lock_guard lock(mutex_);
    raft::ClusterId found;
    for (const auto& [cluster, ids] : granted_) {
      if (lease >= ids.first && lease <= ids.second && found != options_.cluster->current())
        found = cluster;
    }
    return found;
  }

 private:
  const cli::ClientOptions options_;
  std::mutex mutex_;
  std::list<cli::Client> idle_;  // the most recently used one first
  // The lowest and the highest id that each cluster has granted to this pool.
  std::map<raft::ClusterId, std::pair<LeaseId, LeaseId>> granted_;
};

}  // namespace anchor::client
