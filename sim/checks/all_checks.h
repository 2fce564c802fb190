#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/checks/access_checks.h"
#include "sim/checks/client_history.h"
#include "sim/checks/cluster_checker.h"
#include "sim/checks/etcd_layer_checks.h"
#include "sim/checks/excuses.h"
#include "sim/checks/key_histories.h"
#include "sim/checks/verdict_checks.h"
#include "sim/checks/watch_checks.h"
#include "sim/world/witness.h"
#include "sim/world/world.h"

namespace anchor::sim {

// Returns whether the node is promised a repair of any damage: its disk has the feature level for
// that, and knows another voter. Requires: it has a disk.
bool can_be_repaired(const Node& node);

// Runs all safety checks on a world. Each throws a Violation.
class AllChecks final : public Witness {
 public:
  explicit AllChecks(const World& world);

  // Call before the world starts. Unlike the constructor, it runs the core, which may fail.
  void start();
  // Runs the checks that are due at the end of a run.
  void finish();

  const ClusterChecker& checker() const { return checker_; }
  const History& history() const { return history_; }
  // Requires: states may be damaged.
  const VerdictChecks& verdicts() const { return *verdicts_; }
  Excuses& excuses() { return excuses_; }
  const Excuses& excuses() const { return excuses_; }
  AccessCounts access_counts() const { return access_->counts(); }
  EtcdCounts etcd_counts() const { return access_->etcd_counts(); }
  CompressionCounts compression_counts() const { return access_->compression_counts(); }
  // Returns the number of operations that KeyHistories has explained. Requires: finish() was
  // called.
  std::uint64_t searched_count() const { return searched_; }
  // Returns the name of a lock that a departed client blocks in `store`, or nothing. Ignores a lock
  // if the node that would have deleted the client's entry has crashed or is not among `nodes`.
  std::string blocked_lock(const kv::Store& store, Servers nodes) const;

  void performing(const Action& action, RequestId first) override;
  void booted(const Node& node, const codec::StableState& stored) override;
  void stopped(const Node& node) override;
  void wiping(const Node& node) override;
  void repaired(const Node& node, const repair::Outcome& outcome) override;
  void stepping(const Node& node, const std::vector<Input>& inputs) override;
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;
  void writing(const Node& node, const raft::PersistBatch& batch) override;
  void sending(const Node& node, const raft::Message& message) override;
  void requested(const Node& node, const ClientRequest& request) override;
  void answered(const Node& node, RequestId id, const Outcome* outcome) override;
  void etcd_event(const Node& node, const EtcdEvent& event) override;
  void watch_opened(const Watch& watch) override { watches_.opened(watch); }
  void watch_read(const Node& node, const Watch& watch, const WatchRead& read) override;

 private:
  void check_transfer(const Node& node, const Output& output);
  void check_silence(const Node& node, const Output& output) const;

  const World& world_;
  // The world's setup, but `damaged_states` and `clock_jumps` are set only by the first such fault.
  Setup setup_;
  Excuses excuses_;
  std::vector<const DiskImage*> images_;
  // What a server has acknowledged stays promised, although it loses its disk or its log later.
  std::deque<DiskImage> wiped_;
  ClusterChecker checker_;
  History history_;
  WatchChecks watches_{checker_};
  std::optional<AccessChecks> access_;                  // always set
  std::optional<VerdictChecks> verdicts_;               // only if states may be damaged
  std::optional<KeyHistories> keys_;                    // only for a sample of the seeds
  std::optional<QueueLedger> queues_;                   // from the first EtcdCall on
  std::map<std::size_t, EtcdLayerChecks> etcd_layers_;  // by node
  std::uint64_t searched_ = 0;
  std::map<RequestId, OperationId> operations_;
  std::map<std::size_t, Instant> transfers_began_;         // by node, on its own clock
  std::map<std::size_t, raft::LogPosition> ends_at_stop_;  // of the logs, by stopping node
  bool served_before_step_ = false;
  // By node: the locks that clients requested from its process, without a known outcome.
  std::vector<std::multiset<std::string>> lines_;
  std::set<std::string> forsaken_;  // of nodes that crashed
};

}  // namespace anchor::sim
