#pragma once

#include "core/raft/raft.h"

namespace anchor::raft {

// Checks what must hold on a server after every step; a violation is a bug and fails an assertion.
// Only simulations, tests and fuzzers do so (after LogCabin's RaftConsensusInvariants).
void check_invariants(const Raft& raft);

// Checks the invariants that relate the state before a step to the state after it.
class StepInvariants {
 public:
  explicit StepInvariants(const Raft& before);
  void check(const Raft& after, const Output& output) const;

 private:
  HardState hard_state_;
  Index commit_index_;
  LogPosition commit_position_;
  bool leader_;
  LogPosition last_;
  WriteId durable_write_;
};

}  // namespace anchor::raft
