#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/raft/inspect/no_leader.h"
#include "core/raft/waits.h"
#include "core/replica/replica.h"
#include "io/loop/loop_handles.h"
#include "io/peer/peer_transport.h"
#include "io/storage/disk_reserve.h"
#include "io/storage/disk_writer.h"
#include "io/storage/log_reader.h"
#include "io/storage/log_store.h"
#include "server/node/leader_changes.h"
#include "server/node/log_shrinker.h"
#include "server/node/node_clock.h"
#include "server/node/node_compression.h"
#include "server/node/node_files.h"
#include "server/node/node_help.h"
#include "server/node/node_log.h"
#include "server/node/node_memory.h"
#include "server/node/node_peers.h"
#include "server/node/node_requests.h"
#include "server/node/node_scrub.h"
#include "server/node/node_snapshots.h"
#include "server/node/node_status.h"
#include "server/node/step_meters.h"
#include "server/process/server_log.h"
#include "server/process/standstills.h"

namespace anchor::server {

// A member of a cluster: runs the replica and carries out its output. All inputs of one turn of the
// event loop form one step.
class Node {
 public:
  struct Options {
    Replica::Options replica{};
    // Maximum duration of a request. Clients usually wait longer, so they receive the outcome.
    Duration request_timeout = 4s;
    // Requests that take this long are logged; zero: none are.
    Duration slow_request{};
    // Interval at which the state is checked against its digest, to detect damaged memory.
    Duration scrub_interval = std::chrono::minutes(10);
    // Pause between two passes over the files; zero: there are none.
    Duration disk_scrub_interval{};
    // Disk space that a file in `directory` keeps in reserve.
    std::uint64_t disk_reserve_bytes = 256 << 20;
    std::string directory;
    // The address at which other servers reach this one.
    std::string advertise;
  };
  struct Handlers {
    // A write to the disk failed. The process must end.
    std::function<void(const Error&)> disk_failed;
    // The state in memory does not match its digest. The process must end.
    std::function<void()> memory_damaged;
    // Precedes the answers of a step.
    std::function<void(const std::optional<LeaderInfo>&)> leader_for_answers;
    // Damaged data was found on the disk, and is being mended.
    std::function<void(const std::string&)> damage_found;
  };

  // Joins the transport to the member's cluster. All references must outlive the node.
  Node(uv_loop_t* loop, const Options& options, io::DataDirectory& directory,
       io::OpenedLogStore opened, io::PeerTransport& transport, MemoryWatch& memory, Log& log,
       const Handlers& handlers);
  // Requires: close() has called `closed`.
  ~Node() = default;
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // --- Inputs, collected until the next turn ---
  void take(Input&& input) { inputs_.push_back(std::move(input)); }
  void take_message(raft::Message&& message);
  // Sets whether any client watches keys. The replica learns that with its next step.
  void set_watched(bool by_any) { is_watched_ = by_any; }
  // Takes the report of `peer` that this server was removed from the cluster.
  void take_removal(const io::PeerHello& peer, raft::Index configuration_index);
  // Call when a successor of this cluster is found. Returns whether this member stops taking part.
  bool take_cluster_replaced();
  // Calls `answered` once, in a later turn.
  void submit(RequestBody body, const Caller& caller, OutcomeCallback answered) {
    requests_.submit(std::move(body), caller, std::move(answered));
  }
  // Calls `done` in a later turn, with true if this server then has all writes that were
  // acknowledged before this call.
  void catch_up(std::function<void(bool)> done);

  // Runs a step if there are inputs or a deadline has passed. Call in each turn of the loop.
  void turn();
  // Returns whether there are inputs for the next turn.
  bool has_inputs() const { return !closing_ && (!inputs_.empty() || requests_.needs_release()); }
  // Calls `closed` when the last write is durable, and no thread works for the node.
  void close(std::function<void()> closed);

  // --- The replica's state ---
  const Replica& replica() const { return replica_; }
  const raft::Raft& raft() const { return replica_.raft(); }
  const kv::Store& store() const { return replica_.store(); }
  const kv::Settings& settings() const { return store().settings(); }
  const kv::Access& access() const { return store().access(); }
  bool rights_known() const { return replica_.rights_known(); }
  bool serves() const { return replica_.serves(); }
  // Returns whether this server was removed from its cluster. That is final.
  bool removed() const { return raft().state().removed; }
  // Returns whether damage that was found may still be on the disk.
  bool mends() const;
  // Returns whether a client may have stored anything here, even if it was deleted since.
  bool held_data() const;
  // Returns the leader; nullopt if the leader or its address is unknown.
  std::optional<LeaderInfo> leader() const;
  // Returns the id and the HTTP address of a member; nullopt if the newest configuration does not
  // list it.
  std::optional<LeaderInfo> address_of(const raft::ServerId& id) const;
  // Returns why there is no leader; nullopt if there is one or an election may be in progress.
  std::optional<raft::NoLeader> no_leader() const;

  // --- The parts ---
  const Options& options() const { return options_; }
  NodeRequests& requests() { return requests_; }
  const NodeRequests& requests() const { return requests_; }
  NodePeers& peers() { return peers_; }
  const NodePeers& peers() const { return peers_; }
  NodeSnapshots& snapshots() { return snapshots_; }
  const NodeSnapshots& snapshots() const { return snapshots_; }
  const NodeClock& clock() const { return clock_; }
  const NodeFiles& files() const { return files_; }
  const NodeScrub& scrub() const { return scrub_; }
  NodeHelp& help() { return help_; }
  LogShrinker& shrinker() { return shrinker_; }
  const NodeMemory& memory() const { return memory_; }
  const StepMeters& meters() const { return meters_; }
  const Standstills& standstills() const { return standstills_; }
  LeaderChanges& leader_changes() { return leader_changes_; }
  const LeaderChanges& leader_changes() const { return leader_changes_; }
  const io::LogStore& log_store() const { return *store_; }
  const io::DiskWriter& disk() const { return disk_; }
  const io::DiskRoomFound& disk_room() const { return disk_watch_.latest(); }

 private:
  void step(Instant now);
  void follow_memory();
  void carry_out(Output output, Instant now);
  void arm_timer(Instant now);
  void tick();
  Result<void> commit(std::span<const raft::PersistBatch> batches);
  void follow(const raft::Event& event);
  void mend(const io::DiskScrub::Finding& finding, bool first_of_pass);
  void remove_damaged_files();
  NodeSnapshots::Handlers snapshot_handlers();
  io::DiskWatch::Handlers disk_watch_handlers();

  const Options options_;
  const Handlers handlers_;
  NodeLog log_;
  std::vector<Input> inputs_;
  std::vector<Input> stepping_;
  std::unique_ptr<io::LogStore> store_;
  Replica replica_;
  Instant leader_known_at_;  // when a leader was last known; at first, the start of this server

  StepMeters meters_{replica_};
  Standstills standstills_{leader_known_at_};
  LeaderChanges leader_changes_;
  NodeCompression compression_;
  NodeRequests requests_{inputs_, compression_, options_.request_timeout, options_.slow_request,
                         [this] { return raft::wait_for_change(raft().state()); }};
  NodeMemory memory_;
  NodeClock clock_;
  NodeFiles files_;
  io::DiskWriter disk_;
  io::LogReader log_reader_;
  NodeSnapshots snapshots_;
  io::DiskWatch disk_watch_;
  NodeScrub scrub_;
  NodeHelp help_;
  LogShrinker shrinker_;
  io::WorkLane removals_;
  NodePeers peers_;

  io::Timer deadline_timer_;
  io::Timer tick_timer_;
  bool is_watched_ = false;
  bool due_ = true;
  bool closing_ = false;
};

}  // namespace anchor::server
