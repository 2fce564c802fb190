#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "sim/checks/cluster_checker.h"
#include "sim/world/simulated_node.h"
#include "sim/world/violation.h"

namespace anchor::sim {

// What the checks of etcd's layer share about one process.
struct EtcdProcess {
  // When a call began.
  struct Moment {
    raft::Index committed;
    raft::Index applied;
    kv::Revision known;
    std::uint64_t failed_catch_ups = 0;
  };

  raft::Index applied() const { return node.replica->applied_index(); }
  kv::Revision revision() const { return model.revision(applied()); }
  kv::Revision newest() const { return model.revision(checker.commit_index()); }
  Moment moment() const {
    return {checker.commit_index(), applied(), std::max(told, revision()), failed_catch_ups};
  }

  // Returns whether `holds` is true for a committed index from `first` on.
  template <typename Holds>
  bool ever_since(raft::Index first, const Holds& holds) const {
    for (raft::Index index = checker.commit_index().next(); index > first;
         index = index.previous()) {
      if (holds(index.previous())) return true;
    }
    return false;
  }
  bool may_read(const Caller& caller, const kv::KeyRange& keys, raft::Index index) const {
    return model.rights(index).allows(caller, kv::Right::kRead, keys);
  }
  // Returns the keys of a lock or an election, the oldest first.
  Model::KeyValues queue(const std::string& name, raft::Index index) const {
    Model::KeyValues keys = model.range(kv::KeyRange::of_prefix(name + "/"), index);
    std::ranges::stable_sort(keys, {}, [](const auto& key) { return key.second.create_revision; });
    return keys;
  }
  bool queue_was_too_long(const std::string& name, raft::Index since) const {
    return ever_since(since,
                      [&](raft::Index at) { return queue(name, at).size() > limits.queues.keys; });
  }

  // `what` continues a sentence whose subject is the client.
  void require(bool holds, const char* invariant, std::uint64_t client, const char* what) const {
    check(holds, invariant, [&] {
      return "client " + std::to_string(client) + " of " + node.id.name() + " " + what;
    });
  }
  // Checks the revision of a response, and notes it.
  void check_header(std::uint64_t client, kv::Revision header, kv::Revision least) {
    check(least <= header && header <= newest(), "header-revision", [&] {
      return node.id.name() + " answers client " + std::to_string(client) + " with revision " +
             std::to_string(header.value()) + " instead of one from " +
             std::to_string(least.value()) + " to " + std::to_string(newest().value());
    });
    told = std::max(told, header);
  }

  const Node& node;
  const ClusterChecker& checker;
  const Model& model;
  const EtcdLimits limits;
  Instant now{};        // by the node's clock
  kv::Revision told{};  // the newest in a response
  std::uint64_t open_catch_ups = 0;
  std::uint64_t failed_catch_ups = 0;
  std::uint64_t ticks = 0;
  // The queues and observers have made no request for several ticks, so none is left to retry.
  bool at_rest = false;
};

}  // namespace anchor::sim
