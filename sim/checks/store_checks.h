#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "core/replica/replica.h"
#include "sim/checks/cluster_checker.h"

namespace anchor::sim {

// Compares a store that applies each committed command with the model, whether or not a client gets
// the result. Then compares the replicas with that store, also in what no digest covers.
class StoreChecks {
 public:
  explicit StoreChecks(const ClusterChecker& checker) : checker_(checker) {}

  // Call when the store has applied the committed command at `index`.
  void applied(raft::Index index, const kv::CommandResult& result) const;
  // Call for each committed index in turn, from zero on, with the store after that entry.
  void reached(const kv::Store& store);
  // Call at the end of a run, with the store that was last given to reached().
  void finish(const kv::Store& store) const;
  // Call after each step and start.
  void compare(const Replica& replica) const;

 private:
  using Measures = std::array<std::uint64_t, 18>;

  static Measures measures_of(const kv::Store& store);
  void check_counts(const kv::Store& store, raft::Index index) const;
  void check_contents(const kv::Store& store, raft::Index index) const;

  const ClusterChecker& checker_;
  std::vector<Measures> measures_;  // by index
  raft::Index compared_;
};

}  // namespace anchor::sim
