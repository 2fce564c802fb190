#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "sim/checks/etcd_process.h"
#include "sim/checks/watch_checks.h"

namespace anchor::sim {

// Checks the responses of one stream of etcd's watches.
class EtcdWatchChecks {
 public:
  EtcdWatchChecks(EtcdProcess& process, std::uint64_t client, const Caller& caller)
      : process_(process), client_(client), caller_(caller), events_(process.checker) {}

  void sent(const etcd::WatchCommand& command) {
    commands_.push_back({command, process_.moment()});
  }
  // `full`: the server has as many watches as it may.
  void served(bool full);
  void received(const etcd::WatchResponse& response);
  // Checks that the server owes the client nothing.
  void drained();
  std::size_t watch_count() const { return watches_.size(); }

 private:
  using Response = etcd::WatchResponse;
  struct Sent {
    etcd::WatchCommand command;
    EtcdProcess::Moment at;
  };
  struct Open {
    etcd::CreateWatch asked;
    Watch watch;
    raft::Index created;
    Instant quiet_since;    // its creation or last event
    bool outdated = false;  // it begins before a compaction that a client has requested
    std::uint64_t silent_ticks = 0;
  };

  void require(bool holds, const char* invariant, const char* what) const {
    process_.require(holds, invariant, client_, what);
  }
  void check_creation(const Sent& sent, const Response& response);
  std::optional<Response::Invalid> fault_in(const etcd::CreateWatch& create) const;
  void check_events(Open& open, std::int64_t name, Response::Events body);
  void check_progress(const Open& open, kv::Revision revision);
  void check_end(const Open& open, const Response& response);

  EtcdProcess& process_;
  const std::uint64_t client_;
  const Caller caller_;
  WatchChecks events_;
  std::deque<Sent> commands_;
  std::optional<Sent> unanswered_;  // served, and its response is next
  bool full_ = false;
  std::map<std::int64_t, Open> watches_;
  std::int64_t least_free_name_ = 0;
  // The least revision of the notice that was requested.
  std::optional<kv::Revision> progress_;
  std::vector<Watches::Event> fragments_;
  std::optional<std::int64_t> fragmented_;  // the watch that they are of
  std::uint64_t drained_at_tick_ = 0;
};

}  // namespace anchor::sim
