#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/base/time.h"
#include "core/kv/commands/command.h"
#include "core/raft/types/configuration.h"
#include "core/raft/types/raft_types.h"
#include "core/replica/replica_state.h"

namespace anchor {

// Finds out, on the leader, whether all replicas have the same state.
//
// The leader publishes a checkpoint in the log (kv::CheckDigest), at which each replica notes the
// digest of its state and reports it to the leader. The leader then publishes the majority's digest
// (kv::JudgeDigest). Each replica, including the leader and those that were absent meanwhile,
// compares its own digest with this one when it applies that entry.
//
// A snapshot copies a state, also a wrong one. If copies counted, one fault could make a majority,
// and the right state would be replaced. So a state that may be a copy is no witness: it counts
// only if all voters report the same digest, so that the verdict condemns none of them. Without a
// verdict the replicas keep serving, unless reports differ.
class DigestAgreement {
 public:
  // `interval` is the time between two checkpoints. If the reported digests differ, the leader
  // waits up to `patience` for more reports before it declares that there is no majority. It waits
  // longer if a voter's link or disk is slow.
  DigestAgreement(Duration interval, Duration patience)
      : interval_(interval), patience_(patience) {}

  // Call when this server becomes the leader.
  void begin(Instant now);
  // Call when this server is not, or is no longer, the leader.
  void end() { leading_.reset(); }
  // Call when a command is applied.
  void applied(const kv::CommandResult& result);
  // Sends the digest that applied() has noted to the leader. If the report is lost, the next
  // checkpoint replaces it.
  void send_report(ReplicaState& replica);
  // Processes a replica's report.
  void receive(const ReplicaState& replica, const raft::Message& message,
               const raft::DigestReport& report);
  // Proposes the next checkpoint, or the verdict on the last one, if it is due.
  void propose(ReplicaState& replica);
  // Returns when to call propose() even if no input arrives.
  std::optional<Instant> deadline(const ReplicaState& replica) const;

  // The functions below are used on the leader only.

  // Call when the state has changed, so that there is something to compare.
  void state_changed();
  // Returns when to check again; nullopt if this server is not the leader.
  std::optional<Instant> due() const;
  // Returns whether to publish a checkpoint now. Returns false if nothing has changed since the
  // last one, or while replicas may still report their digests for it.
  bool take_check_due(Instant now);
  void published(raft::Index index, Instant now);
  // Records a replica's digest. A report for any checkpoint but the last one is ignored.
  void report(const raft::ServerId& from, const raft::DigestReport& report);
  // Returns the verdict on the last checkpoint, once, as soon as it is known. `self` is this
  // leader.
  std::optional<kv::JudgeDigest> take_verdict(const raft::Configuration& configuration,
                                              const raft::ServerId& self, Instant now);

 private:
  struct Leading {
    Instant next_check;
    // The state has changed since the last checkpoint, or that has found no majority.
    bool compare = true;
    // The last checkpoint, until there is a verdict.
    std::optional<raft::Index> open{};
    Instant published{};
    std::map<raft::ServerId, raft::DigestReport> reports{};
    // Set only while the reports differ.
    std::optional<Instant> patience_ends{};
    // What the slowest voter adds to the patience.
    Duration slowness{};
  };

  Instant check_due() const;
  bool voters_differ(const raft::Configuration& configuration) const;
  bool all_voters_reported(const raft::Configuration& configuration) const;

  Duration interval_;
  Duration patience_;
  std::optional<Leading> leading_;
  // The newest digest of this replica's state that was not reported to the leader yet.
  std::optional<kv::DigestNoted> noted_;
};

// Applies a verdict: records in `replica` whether its state can be trusted.
void apply_verdict(ReplicaState& replica, const kv::DigestJudged& judged);
// Lets the next start know whether the state may be a copy. Call at the end of each step.
void note_copy(ReplicaState& replica);
// Tells the operator of the verdict that no majority has the same state.
void report_no_majority(ReplicaState& replica);

}  // namespace anchor
