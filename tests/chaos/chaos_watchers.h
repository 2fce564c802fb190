#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "tests/chaos/watch_feed.h"
#include "tests/chaos/watch_history.h"
#include "tests/cluster/harness/connection.h"
#include "tests/relay/host.h"

namespace anchor::chaos {

struct WatcherCounts {
  std::atomic<std::uint64_t> events = 0;
  std::atomic<std::uint64_t> progress = 0;
  std::atomic<std::uint64_t> requested_progress = 0;
  std::atomic<std::uint64_t> resumptions = 0;
  std::atomic<std::uint64_t> within = 0;  // resumptions within a revision
  std::atomic<std::uint64_t> resyncs = 0;
};

// Watchers on a host of their own. Each watches all keys that clients write, through one server
// after another, and records what it was shown.
class Watchers {
 public:
  Watchers(std::size_t count, std::uint64_t seed, const relay::Host& host,
           std::vector<cluster::Endpoint> servers);
  ~Watchers() { stop(); }
  Watchers(const Watchers&) = delete;
  Watchers& operator=(const Watchers&) = delete;

  // From now on each watcher stays with its server until the connection ends.
  void stay() { staying_ = true; }
  // Waits until each watcher has heard of everything up to the revision. Returns those that have
  // not, which are violations. Requires: stay() was called, and nothing is broken.
  std::vector<std::string> hear_all(Revision last);
  void stop();
  // Requires: stopped.
  const std::vector<WatchConnection>& connections() const { return connections_; }
  // Violations that the watchers noticed themselves. Others are found in the connections.
  const std::vector<std::string>& violations() const { return violations_; }
  const WatcherCounts& counts(Api api) const { return counts_[api]; }

 private:
  struct Watcher {
    std::uint32_t number = 0;
    std::minstd_rand random;
    // The last event ID, and the last revision up to which everything was shown or skipped.
    Revision last_id = 0;
    std::atomic<Revision> heard = 0;
    // The oldest revision that can be read, if the watcher has just received a resync.
    Revision compacted = 0;
    std::vector<WatchConnection> connections;
    std::vector<std::string> violations;
    std::thread thread;
  };
  // How long a watcher stays with one server.
  struct Stay {
    std::uint64_t events_most = 0;
    bool leaves_within = false;
    Duration silence_most{};
  };

  void run(Watcher& watcher);
  void watch(Watcher& watcher);
  Revision choose_last_id(Watcher& watcher);
  void follow(Watcher& watcher, WatchFeed& feed, WatchConnection& seen);
  bool take(Watcher& watcher, WatchFeed& feed, WatchConnection& seen, Stay& stay);
  void keep(Watcher& watcher, const Shown& shown, WatchConnection& seen);

  const relay::Host& host_;
  const std::vector<cluster::Endpoint> servers_;
  std::atomic<bool> staying_ = false;
  std::atomic<bool> stopping_ = false;
  ByApi<WatcherCounts> counts_;
  std::vector<std::unique_ptr<Watcher>> watchers_;
  std::vector<WatchConnection> connections_;
  std::vector<std::string> violations_;
};

}  // namespace anchor::chaos
