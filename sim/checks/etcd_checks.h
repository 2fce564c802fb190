#pragma once

#include <array>
#include <cstdint>
#include <set>

#include "core/replica/replica.h"
#include "sim/checks/cluster_checker.h"

namespace anchor::sim {

// How often each case of the commands for etcd's clients occurred.
struct EtcdCounts {
  enum Case : std::uint8_t {
    kTransactions,
    kUnmet,
    kReadTransactions,
    kLargeViews,  // that a follower answered from its own store
    kReusedIds,
    kSparedLeases,  // that had taken over an id when its expiry was applied
    kCompactions,
    kLogins,
    kRestores,  // of logins or a compaction from a snapshot
    kCases,
  };
  static constexpr std::array<const char*, kCases> kNames = {
      "transactions", "unmet",  "read_transactions", "large_views", "reused_ids", "spared_leases",
      "compactions",  "logins", "restores"};

  void add(const EtcdCounts& other) {
    for (std::size_t i = 0; i < of.size(); ++i) of[i] += other.of[i];
  }

  std::array<std::uint64_t, kCases> of{};
};

// Compares the logins and the compaction of a store with the model, and counts the cases.
class EtcdChecks {
 public:
  explicit EtcdChecks(const ClusterChecker& checker) : checker_(checker) {}

  // Call when `store` has applied the committed entry at `index`. `digest` is the one it had
  // before.
  void applied(raft::Index index, const kv::Command& command, const kv::CommandResult& result,
               const kv::Store& store, std::uint64_t digest);
  // Call when a replica has loaded a snapshot.
  void restored(const Replica& replica);
  // Counts an answer of a replica.
  void answered(const RequestBody& request, const Outcome& outcome, bool follows);

  const EtcdCounts& counts() const { return counts_; }

 private:
  void check_state(raft::Index index, const kv::Store& store) const;
  void count(const kv::Command& command, const kv::CommandResult& result, const kv::Store& store);

  const ClusterChecker& checker_;
  std::set<kv::LeaseId> granted_;
  EtcdCounts counts_;
};

}  // namespace anchor::sim
