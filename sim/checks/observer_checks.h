#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "sim/checks/etcd_process.h"

namespace anchor::sim {

// Checks the responses of one call Observe. It may skip leaders, but no value of a leader that it
// has shown, unless that is compacted.
class ObserverChecks {
 public:
  ObserverChecks(const EtcdProcess& process, std::uint64_t client, std::string name,
                 const Caller& caller)
      : process_(process), client_(client), name_(std::move(name)), caller_(caller) {}

  void received(const etcd::Observer::Response& response);
  void drained() const;

 private:
  bool leads(const kv::ItemRef& item, raft::Index index) const;
  bool skips_value(const kv::ItemRef& next, raft::Index index) const;

  const EtcdProcess& process_;
  const std::uint64_t client_;
  const std::string name_;
  const Caller caller_;
  kv::ItemRef shown_;
  // The first index that explains the last response; before that, the commit index at the call.
  raft::Index shown_at_ = process_.checker.commit_index();
};

}  // namespace anchor::sim
