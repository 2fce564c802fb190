#pragma once

#include <atomic>
#include <cstdint>
#include <expected>
#include <functional>
#include <mutex>
#include <stop_token>
#include <thread>

#include "cli/http/client.h"
#include "cli/process/boot_clock.h"
#include "cli/process/descriptor.h"

namespace anchor::cli {

// Renews a lease, and tracks until when it is certain to last: one TTL after the last successful
// keep-alive was sent, by this machine's clock. The const functions are thread-safe.
class LeaseKeeper {
 public:
  using Renewal = std::expected<void, Failure>;
  struct Options {
    std::uint64_t lease = 0;
    Duration ttl{};
    raft::ClusterId cluster{};  // that has granted the lease; zero: the program's current one
    // Whether to go on after lasts_until(). The lease may still exist then, because leases do not
    // expire while there is no leader.
    bool persistent = false;
    // Called after each attempt, on the thread that made it. May be empty.
    std::function<void(const Renewal&)> attempted{};
  };

  LeaseKeeper(ClientOptions client, Options options);

  // See Client::learn_endpoints(). Call before start().
  void learn_endpoints();
  // Renews the lease for the first time. Tries that for up to one TTL, or until `give_up` returns
  // true.
  Renewal renew_first(const std::function<bool()>& give_up);
  // Records a successful keep-alive that the caller has sent.
  void renewed(BootClock::time_point sent) { lasts_until_ = sent + options_.ttl; }
  // Starts a thread that renews the lease until it ends or this object is destroyed.
  std::expected<void, Failure> start();
  // Waits until the thread has given up. Requires: start() has succeeded.
  void join() { thread_.join(); }

  // Returns until when the lease is certain to last. A time in the past means that it may have
  // expired.
  BootClock::time_point lasts_until() const {
    return replaced() ? BootClock::time_point() : lasts_until_.load();
  }
  bool lasts() const { return lasts_until() > BootClock::now(); }
  // Returns whether a server has reported that the lease has ended, or replaced() is true.
  bool ended() const { return ended_.load() || replaced(); }
  // Returns whether another cluster has taken the place of the lease's. A restored cluster may lack
  // the lease, and give its id or its lock to another client.
  bool replaced() const;
  // Returns whether a server has refused the credentials. The lease is then left to expire.
  bool denied() const { return denied_.load(); }
  // Returns the result of the last attempt.
  Renewal last() const;

 private:
  bool worth_renewing() const { return !ended() && !denied() && (options_.persistent || lasts()); }
  void run(const std::stop_token& stop);
  Renewal renew(const std::stop_token& stop);

  const Options options_;
  const Duration timeout_;
  Client client_;  // used only by the thread once it runs
  std::atomic<BootClock::time_point> lasts_until_{};
  std::atomic<bool> ended_ = false;
  std::atomic<bool> denied_ = false;
  mutable std::atomic<bool> replaced_ = false;  // stays true if the cluster returns
  mutable std::mutex mutex_;
  Renewal last_;  // guarded by the mutex
  bool learns_endpoints_ = false;
  BootTimer timer_;
  const Descriptor stopped_;  // readable when the thread must end
  std::jthread thread_;
};

}  // namespace anchor::cli
