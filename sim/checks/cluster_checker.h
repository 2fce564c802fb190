#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/replica/replica.h"
#include "sim/checks/lease_checks.h"
#include "sim/checks/lock_checks.h"
#include "sim/checks/session_checks.h"
#include "sim/model/model.h"
#include "sim/world/disk.h"

namespace anchor::sim {

// An entry in the order of commits, which is the witness for linearizability.
struct CommittedEntry {
  raft::Term term;
  // The term of the leader that first committed the entry.
  raft::Term commit_term;
  // Hash of all entries up to this one.
  std::uint64_t chain = 0;
  // Hash of the command's bytes; zero if the entry holds no command from a client.
  std::uint64_t command = 0;
  kv::CommandResult expected{};
  // When a leader first knew that the entry was committed.
  Instant at{};
};

// Checks the safety of the whole cluster after every event, on the node that the event concerned.
// The checker is told what the nodes do, and inspects the nodes and their disks. The nodes do not
// know of the checker.
class ClusterChecker {
 public:
  // `disks` must outlive the checker and has an element for each node: null if the node has no
  // disk. Further elements are disks that were wiped, or whose log was given up. `max_drift_ppm` is
  // the maximum clock drift; nullopt if nothing is promised about time.
  explicit ClusterChecker(const std::vector<const DiskImage*>& disks,
                          std::optional<std::uint32_t> max_drift_ppm = 0);

  // Call first if the log begins with a snapshot at this position, which has the model's state.
  void restore(raft::LogPosition position, const raft::SharedConfiguration& members, Model model);

  // Sets the time of the events that follow. Requires: time does not go back.
  void set_time(Instant now) { now_ = now; }
  Instant now() const { return now_; }

  // Call when nothing is promised about time any more: a clock has jumped, or a state is damaged.
  void stop_timing() {
    sessions_.stop_timing();
    leases_.stop_timing();
    locks_.stop_timing();
  }

  // Call when a node's data was deleted. The node is then a different server.
  void wiped(std::size_t node) { nodes_[node] = {}; }
  // Call before a node gives up the log that is on its disk.
  void gives_up_log(std::size_t node);
  void booted(std::size_t node, const Replica& replica);
  // Call after a step, before its output is carried out. If the replica was damaged on purpose, its
  // state is not compared.
  void stepped(std::size_t node, const Replica& replica, const raft::Output& output,
               bool damaged = false);
  // Call before a message leaves. The node's disk image must be what a power failure would leave
  // now.
  void sending(std::size_t node, const raft::Message& message);
  // Call before the disk writes the batch.
  void writing(std::size_t node, const raft::PersistBatch& batch) const;

  const std::vector<CommittedEntry>& committed() const { return committed_; }
  raft::Index commit_index() const { return raft::Index(committed_.size()); }
  const CommittedEntry& committed_at(raft::Index index) const {
    return committed_[index.value() - 1];
  }
  // Returns the last index that was committed at that time.
  raft::Index committed_by(Instant then) const;
  const Model& model() const { return model_; }
  // Returns the newest committed configuration, and all later ones that a server may hold.
  std::vector<const raft::Configuration*> configurations() const;
  // Returns the index of the first of them; zero if none is committed.
  raft::Index configuration_index() const;
  // Returns the newest committed configuration before this index; null if there is none.
  const raft::Configuration* configuration_before(raft::Index index) const;

  LeaseChecks& leases() { return leases_; }
  const LeaseChecks& leases() const { return leases_; }
  LockChecks& locks() { return locks_; }
  const LockChecks& locks() const { return locks_; }

  // Records that a command was given to a replica. Commands are named by the hash of their bytes.
  void issued(std::uint64_t command) { ++commands_[command].issued; }
  // Records that the command was answered "not applied".
  void refused(std::uint64_t command);
  // Records that the command was answered with its result.
  void answered(std::uint64_t command);
  // Returns the indexes at which commands with this hash were committed.
  const std::vector<raft::Index>& positions(std::uint64_t command) { return commands_[command].at; }

 private:
  struct NodeView {
    // By index - 1: hash of the node's log up to that index.
    std::vector<std::uint64_t> chain{};
    raft::Index base{};
    raft::Index commit_index{};
    raft::Index applied_index{};
    raft::Term term;
    // The highest term that other nodes may have heard from this node, over all its restarts.
    raft::Term said_term;
    // The term in which the node led when it was last seen; zero if it did not lead.
    raft::Term leads{};
    // The last committed entry of the logs that the node has given up.
    raft::Index given_up{};
    // The last configuration of the node that was compared with the leader's original.
    raft::SharedConfiguration members{};
  };
  struct TermChain {
    raft::Term term;
    std::uint64_t chain;
  };
  struct Leadership {
    std::size_t node = 0;
    // The leader's log during its term, as hashes. It only grows.
    std::vector<std::uint64_t> chain;
  };
  struct Command {
    std::uint64_t issued = 0;
    std::uint64_t refused = 0;
    std::uint64_t answered = 0;
    // Entries that named a dropped dictionary. They are not in `at`.
    std::uint64_t resent = 0;
    std::vector<raft::Index> at;
    // How often each node has sent the command to the leader of each term.
    std::map<std::pair<std::size_t, raft::Term>, std::uint64_t> forwards;
  };

  void follow_base(std::size_t node, const raft::Log& log);
  void follow_log(std::size_t node, const raft::Raft& raft);
  void check_members(std::size_t node, const raft::Log& log);
  void check_durable(std::size_t node, const raft::Log& log) const;
  void check_acknowledged(std::size_t node, const raft::Raft& raft) const;
  void check_leadership(std::size_t node, const raft::Raft& raft);
  void check_right_to_lead(std::size_t node, const raft::Raft& raft) const;
  void check_commits(std::size_t node, const raft::Raft& raft);
  static void check_applied(std::size_t node, const Replica& replica);
  void add_commit(std::size_t node, const raft::Raft& raft, raft::Index index);
  const DiskImage* disk_of(const raft::Peer& peer, raft::Boot boot) const;
  template <typename Holds>
  bool any_disk_of(const raft::Peer& peer, const Holds& holds) const {
    return std::ranges::any_of(disks_, [&](const DiskImage* disk) {
      return disk != nullptr && disk->stable.self == peer && holds(*disk);
    });
  }
  void check_voter(std::size_t node) const;
  void check_repaired_voter(std::size_t node, raft::Index end) const;
  bool durable_on_quorum(const raft::Configuration& configuration, const raft::Entry& entry) const;
  void check_change(std::size_t node, const raft::Raft& raft, const raft::Entry& entry) const;
  void check_promotions(const raft::Configuration& from, const raft::Configuration& to,
                        const std::string& who) const;
  void check_digest(std::size_t node, const Replica& replica, bool damaged);
  void check_once(std::uint64_t command) const;
  void check_forward(std::size_t node, const raft::ForwardRequest& request);

  const std::vector<const DiskImage*>& disks_;
  Instant now_{};
  std::vector<NodeView> nodes_;
  // By index - 1: hash of the log up to that index, for each term that an entry there ever had.
  std::vector<std::vector<TermChain>> known_;
  std::map<raft::Term, Leadership> leaderships_;
  std::vector<CommittedEntry> committed_;
  // State digests by applied index; zero if no replica has stopped there.
  std::vector<std::uint64_t> digests_;
  std::map<std::uint64_t, Command> commands_;
  // All configurations that were ever in a log, by index and term.
  std::map<std::pair<raft::Index, raft::Term>, raft::SharedConfiguration> configurations_;
  raft::Index restored_;  // the index of the snapshot with which the log begins
  Model model_;
  SessionChecks sessions_;
  LeaseChecks leases_;
  LockChecks locks_;
};

// Returns the hash that identifies a command in the checkers. It ignores the command's origin,
// which the replica adds, and whether its values are compressed.
std::uint64_t command_hash(const Bytes& command);

}  // namespace anchor::sim
