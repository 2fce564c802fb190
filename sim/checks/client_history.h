#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/kv/commands/command.h"
#include "core/replica/replica.h"
#include "sim/checks/cluster_checker.h"

namespace anchor::sim {

using OperationId = std::size_t;
using ClientRequestBody = std::variant<kv::Command, Read, kv::LeaseQuery, AcquireLock, ReleaseLock>;

// Returns whether the outcome says that a member has not reported the requested feature level.
bool refuses_level(const Outcome& outcome);

// Records the operations of clients and checks that their answers are linearizable (Herlihy and
// Wing, 1990). The commit order is the witness: each operation has a point in it, between call and
// return, that must explain the answer. The check is stricter than clients can notice: the point is
// not before any entry that a leader knew to be committed at the call, even if that entry was not
// acknowledged yet. Each answer is checked as it leaves, in time logarithmic in the history. Stale
// reads are checked against the age that they report.
class History {
 public:
  // `drift_ppm` is the maximum drift of any clock. `waits_for_harm` is as in Setup.
  History(ClusterChecker& cluster, std::uint32_t drift_ppm, bool waits_for_harm = false)
      : cluster_(cluster), drift_ppm_(drift_ppm), waits_for_harm_(waits_for_harm) {}

  void stop_checking_lease_reads() { checks_lease_reads_ = false; }
  // Records a request that is given to a replica.
  OperationId call(ClientRequestBody request, const Caller& caller = {});
  // Records and checks the replica's answer.
  void returned(OperationId id, const Outcome& outcome, Instant now);

  // Returns the request as the client sent it.
  const ClientRequestBody& request(OperationId id) const { return operations_[id].request; }
  std::size_t operation_count() const { return operations_.size(); }
  std::uint64_t write_count() const { return writes_; }
  std::uint64_t read_count() const { return reads_; }
  std::uint64_t refused_count() const { return refused_; }
  std::uint64_t unknown_count() const { return unknown_; }

 private:
  struct Operation {
    ClientRequestBody request;
    std::uint64_t command = 0;  // its hash; zero if there is none
    // The commit index at the call. The operation's point is not before it.
    raft::Index after;
    Instant called{};
  };

  void check_write(const Operation& operation, const kv::CommandResult& result);
  void check_lease(const Operation& operation, const LeaseQueryDone& told, Instant now);
  void check_lock(const Operation& operation, const LockAnswer& answer, Instant now);
  void check_session(const kv::SessionWrite& write, const kv::CommandResult& result);
  // What each answer to a read reports, whatever was read.
  struct Told {
    kv::Revision revision;
    raft::Index applied_index;
    std::optional<Duration> age{};
    bool finds_nothing = false;
  };
  void check_read(const Operation& operation, const ReadDone& read, Instant now);
  void check_evaluated(const Operation& operation, const kv::CommandResult& result);
  void check_range(const Operation& operation, const RangeRead& read, Instant now);
  void check_leases(const Operation& operation, const LeasesRead& read, Instant now);
  void check_compacted(const Operation& operation, const RevisionCompacted& read, Instant now);
  void check_future(const Operation& operation, const RevisionInFuture& read);
  void check_point(const Operation& operation, const Told& told, Instant now,
                   const std::string& what);
  // Returns the index of the state that the read asks for. Requires: it was answered at `point`.
  raft::Index state_of(const Read& request, raft::Index point) const;
  void check_lease_read(const Operation& operation, raft::Index point,
                        const std::string& what) const;
  void check_recent(const Operation& operation, raft::Index point, const std::string& what);

  ClusterChecker& cluster_;
  std::uint32_t drift_ppm_;
  bool waits_for_harm_;
  bool checks_lease_reads_ = true;
  std::vector<Operation> operations_;
  // By session and sequence number: the first answer that used up the number.
  std::map<std::pair<kv::SessionId, std::uint64_t>, kv::CommandResult> first_answers_;
  std::uint64_t writes_ = 0;
  std::uint64_t reads_ = 0;
  std::uint64_t refused_ = 0;
  std::uint64_t unknown_ = 0;
};

}  // namespace anchor::sim
