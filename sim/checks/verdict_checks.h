#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "sim/checks/cluster_checker.h"
#include "sim/world/simulated_node.h"

namespace anchor::sim {

// Checks the verdicts on the digests against a store that is never damaged: the right state wins,
// and servers stop only if states differ. Throws Excused if no voter could have told the right
// state.
class VerdictChecks {
 public:
  // `checker` must outlive this object. `store` is the state at its commit index.
  VerdictChecks(const ClusterChecker& checker, kv::Store store)
      : checker_(checker), store_(std::move(store)), applied_(checker.commit_index()) {}

  void booted(const Node& node);
  // Call after ClusterChecker::stepped().
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output);

  // Returns whether the node's state is the right one at the commit index. Later commands may undo
  // a damage. Requires: the node is up.
  bool has_right_state(const Node& node) const {
    return node.replica->applied_index() == applied_ &&
           node.replica->store().digest() == store_.digest();
  }
  // Returns whether the node's state is right, and cannot be taken for a copy of another's.
  // Requires: the node is up.
  bool is_right_witness(const Node& node) const;

 private:
  struct Checkpoint {
    std::uint64_t digest = 0;
    // The nodes that had another digest here, and those of them that were witnesses.
    Servers wrong{};
    Servers wrong_witnesses{};
  };
  // The indexes at which a node's state last was another's; zero if never.
  struct Origin {
    raft::Index received{};                   // as the node must know
    raft::Index suspected{};                  // as it may believe
    std::set<raft::Index> known_snapshots{};  // that it has saved, installed or started with
  };

  bool is_confirmed_since(const Node& node, raft::Index index) const;
  void apply(const raft::Entry& entry);
  void check_verdict(const kv::JudgeDigest& verdict, kv::DigestVerdict result, raft::Index index);

  const ClusterChecker& checker_;
  kv::Store store_;
  raft::Index applied_;
  raft::Index notes_copies_since_{UINT64_MAX};
  std::map<std::uint64_t, Checkpoint> checkpoints_;  // by number
  // By the index of each verdict for the right digest: that of its checkpoint.
  std::map<raft::Index, raft::Index> agreements_{{raft::Index(), raft::Index()}};
  std::array<Origin, kMostServers> origins_{};
};

}  // namespace anchor::sim
