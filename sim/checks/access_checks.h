#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "core/replica/replica.h"
#include "sim/checks/cluster_checker.h"
#include "sim/checks/compression_checks.h"
#include "sim/checks/etcd_checks.h"
#include "sim/checks/store_checks.h"

namespace anchor::sim {

// How often each case of access control occurred.
struct AccessCounts {
  enum Case : std::uint8_t {
    kRuns,  // in which access control was switched on
    kLevelRefused,
    kChanges,
    kAllowed,  // answers while access control was on
    kDeniedWrites,
    kDeniedNotOwner,  // writes that were denied because of their session or lease
    kDeniedRetries,   // those among them that asked for a session's stored answer
    kDeniedReads,
    kDeniedLeaseQueries,
    kDeniedLocks,
    kDeniedWatches,
    kDeniedMemberChanges,
    kRevokedInFlight,  // requests that were allowed when they were sent, and then denied
    kRestores,         // of users and roles from a snapshot
    kStartsBehindNote,
    kCases,
  };
  static constexpr std::array<const char*, kCases> kNames = {"runs",
                                                             "level_refused",
                                                             "changes",
                                                             "allowed",
                                                             "denied_writes",
                                                             "denied_not_owner",
                                                             "denied_retries",
                                                             "denied_reads",
                                                             "denied_lease_queries",
                                                             "denied_locks",
                                                             "denied_watches",
                                                             "denied_member_changes",
                                                             "revoked_in_flight",
                                                             "restores",
                                                             "starts_behind_note"};

  void add(const AccessCounts& other) {
    for (std::size_t i = 0; i < of.size(); ++i) of[i] += other.of[i];
  }

  std::array<std::uint64_t, kCases> of{};
};

// Checks every committed command and every answer against the model's rights in the state where it
// was decided: nothing may be wrongly allowed or wrongly denied. If an answer does not tell its
// state, one of the states in which it could have been decided must explain it. Also checks the
// feature level, and the note that each server stores about it. Requires: no state is damaged yet.
class AccessChecks {
 public:
  // `store` is the state at the checker's commit index.
  explicit AccessChecks(const ClusterChecker& checker, kv::Store store = {});

  void booted(std::size_t node, const Replica& replica, const raft::FeatureNote& stored);
  // Call when a request is given to a replica.
  void requested(const ClientRequest& request);
  // Call after ClusterChecker::stepped().
  void stepped(std::size_t node, const Replica& replica, const std::vector<Input>& inputs,
               const Output& output);
  void finish() const { stores_.finish(store_); }
  // Call after each read of a watch.
  void watched(std::size_t node, const Caller& caller, const kv::KeyRange& keys, bool denied);

  const AccessCounts& counts() const { return counts_; }
  const EtcdCounts& etcd_counts() const { return etcd_.counts(); }
  const CompressionCounts& compression_counts() const { return compression_.counts(); }

 private:
  struct Process {
    // The last step went through the states from `applied_before` to `applied`.
    raft::Index applied_before{};
    raft::Index applied{};
    bool follows = true;
    raft::FeatureNote note_at_start{};
    raft::FeatureNote note{};        // the newest that was given to the disk
    raft::LogPosition last_raise{};  // of the feature level, by this process as leader
    // The processes that are connected to this one.
    std::map<raft::Peer, raft::ServerStart> connected{};
  };
  struct Request {
    RequestBody body;
    Caller caller;
    // The oldest state that may decide the request, unless it is a stale read.
    raft::Index oldest;
  };
  // The indexes of the states in which a request may have been decided, both included.
  struct States {
    raft::Index first;
    raft::Index last;
    bool any(const std::function<bool(raft::Index)>& holds) const;
  };

  void check_command(const raft::Entry& entry);
  void check_member_change(raft::Index index, const raft::Configuration& to) const;
  void check_state(const Replica& replica, bool restored);
  void check_note(const Process& process, const Replica& replica) const;
  static void check_level(Process& process, const Replica& replica,
                          const std::vector<Input>& inputs, const Output& output);
  void check_answer(const Process& process, const Request& request, const Outcome& outcome);
  void check_shown(const Request& request, const Outcome& outcome, const States& states) const;
  States deciding_states(const Process& process, const Request& request,
                         const Outcome& outcome) const;
  bool allows(const Request& request, raft::Index index) const;
  void count(const Request& request, const Outcome& outcome);

  const ClusterChecker& checker_;
  const Model& model_;
  std::map<std::size_t, Process> processes_;
  // Requests that are unanswered, and member changes whose outcome is unknown.
  std::map<RequestId, Request> requests_;
  // Applies each committed command, to get the results that no client receives.
  kv::Store store_;
  raft::Index stored_;                 // the last entry that it has applied
  std::uint64_t digest_ = 0;           // before the current entry
  raft::SharedConfiguration members_;  // the newest committed configuration
  AccessCounts counts_;
  EtcdChecks etcd_;
  CompressionChecks compression_;
  StoreChecks stores_;
};

}  // namespace anchor::sim
