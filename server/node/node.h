#pragma once

#include <uv.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/id_table.h"
#include "core/discovery/joining.h"
#include "core/discovery/peer_book.h"
#include "core/raft/no_leader.h"
#include "core/replica/replica.h"
#include "io/http/http_connection.h"
#include "io/peer/peer_transport.h"
#include "io/storage/disk_reserve.h"
#include "io/storage/disk_writer.h"
#include "io/storage/log_reader.h"
#include "io/storage/log_store.h"
#include "server/api/member_routes.h"
#include "server/api/snapshot_routes.h"
#include "server/api/status_routes.h"
#include "server/api/watch_routes.h"
#include "server/clients/client_port.h"
#include "server/node/node_log.h"
#include "server/node/node_snapshots.h"
#include "server/node/save_memory.h"
#include "server/node/step_meters.h"
#include "server/node/write_gatherer.h"
#include "server/node/write_trouble.h"
#include "server/process/memory_watch.h"
#include "server/process/metrics.h"
#include "server/process/server_log.h"
#include "server/routes/routes.h"

namespace anchor::server {

// Receives the outcome of a request that Node::submit() has taken.
using AdminCallback = std::function<void(const Outcome&)>;

// A member of a cluster: runs the replica and carries out its output. All inputs of one turn of the
// event loop form one step.
class Node {
 public:
  struct Options {
    Replica::Options replica{};
    // Maximum duration of a request. Clients usually wait longer, so they receive the outcome.
    Duration request_timeout = 4s;
    // Interval at which the state is checked against its digest, to detect damaged memory.
    Duration scrub_interval = std::chrono::minutes(10);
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
    // The replica has refused a client's request for lack of a right. Returns the error to send.
    std::function<ApiError(io::HttpTicket, const Caller&, const kv::Denied&)> denied;
  };

  // Joins the transport to the member's cluster. All references must outlive the node.
  Node(uv_loop_t* loop, const Options& options, io::OpenedLogStore opened,
       io::PeerTransport& transport, ClientPort& http, MemoryWatch& memory, Log& log,
       const Handlers& handlers);
  // Requires: close() has called `closed`.
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  const raft::Raft& raft() const { return replica_.raft(); }
  // Returns the leader; nullopt if the leader or its address is unknown.
  std::optional<LeaderInfo> leader() const;
  // Returns the id and the HTTP address of a member; nullopt if the newest configuration does not
  // list it.
  std::optional<LeaderInfo> address_of(const raft::ServerId& id) const;
  // Returns whether this server was removed from its cluster. That is final.
  bool removed() const { return raft().state().removed; }

  // --- Inputs, collected until the next turn ---
  void take(raft::Message message);
  void take_unreachable(const raft::ServerId& peer) {
    inputs_.emplace_back(std::in_place_type<PeerUnreachable>, peer);
  }
  // Takes the report of `peer` that this server was removed from the cluster.
  void take_removal(const io::PeerHello& peer, raft::Index configuration_index);
  void take(ReplicaRequest&& request, io::HttpTicket ticket, const Caller& caller);
  void take(const WatchRequest& request, io::HttpTicket ticket, const Caller& caller);
  void take(const SnapshotRequest& request, io::HttpTicket ticket, const Caller& caller);
  // Gives up the wait for a lock, if the request is one, since its client has disconnected.
  void abandon(io::HttpTicket ticket);
  // Revokes the lease of a lock, so that the next client in the queue gets it. If that fails, the
  // lease expires by itself.
  void end_lease(kv::LeaseId lease);
  // Calls `answered` once, in a later turn.
  void submit(RequestBody body, const Caller& caller, AdminCallback answered);
  // Calls `done` in a later turn, with true if this server then has all writes that were
  // acknowledged before this call.
  void catch_up(std::function<void(bool)> done);
  // Takes another server's request to join the cluster or to register a new address. Calls
  // `answered` once: immediately if the request is refused, otherwise in a later turn.
  void take(JoinRequest request, std::function<void(JoinReply)> answered);

  // Returns why messages from the sender of `hello` are refused; nullopt if they are accepted.
  std::optional<io::PeerRefusal> refuse(const io::PeerHello& hello) const;
  void take_connected(const io::PeerHello& hello) {
    inputs_.emplace_back(PeerConnected{hello.start()});
  }
  void take_disconnected(const io::PeerHello& hello) {
    inputs_.emplace_back(PeerDisconnected{hello.start()});
  }
  void take_refused_as_outdated() { inputs_.emplace_back(RefusedAsOutdated{}); }
  // Call when a successor of this cluster is found. Returns whether this member stops taking part.
  bool take_cluster_replaced();
  // Records that `member` answers at this address, which no configuration lists.
  void take_found(const raft::ServerId& member, const std::string& address);

  // Runs a step if there are inputs or a deadline has passed. Call in each turn of the loop.
  void turn();
  // Returns whether there are inputs for the next turn.
  bool has_inputs() const { return !closing_ && (!inputs_.empty() || gatherer_.needs_release()); }

  NodeStatus status() const;
  ClusterMembers members() const;
  // Returns the replicated settings that this server has applied.
  const kv::Settings& settings() const { return replica_.store().settings(); }
  const kv::Store& store() const { return replica_.store(); }
  raft::Index applied_index() const { return replica_.applied_index(); }
  const kv::Access& access() const { return replica_.store().access(); }
  bool rights_known() const { return replica_.rights_known(); }
  // Returns the members whose peer ports are not known to refuse plain connections.
  std::vector<raft::ServerId> insecure_members() const;
  bool serves() const { return replica_.serves(); }
  // Returns whether a client may have stored anything here, even if it was deleted since.
  bool held_data() const;
  std::vector<HealthCheck> health() const;
  // Returns why there is no leader; nullopt if there is one or an election may be in progress.
  std::optional<raft::NoLeader> no_leader() const;
  void count_failed_write() { ++failed_writes_; }
  // `etcd_watches` are counted together with the node's own.
  void collect(Metrics& metrics, std::size_t etcd_watches) const;
  // Adds the metrics that every server reports, even without a cluster.
  static void collect_leadership(Metrics& metrics, bool has_leader, bool is_leader);

  // Ends all watches and all waits for locks and snapshots: clients should use another server.
  void end_waits();
  std::size_t watch_count() const { return watches_.size(); }

  // Waits for the disk, then calls `closed` when the loop holds none of the node's handles.
  void close(std::function<void()> closed);

 private:
  struct Waiting {
    io::HttpTicket ticket;
    Caller caller;
    AnswerOptions answer;
    // Set if the request only finds the revision at which this watch begins.
    std::unique_ptr<WatchRequest> watch{};
    bool locks = false;
    bool gathered = false;

    bool writes() const { return answer.writes; }
  };

  void step(Instant now);
  void send(const raft::Message& message);
  void carry_out(Output output);
  void answer(Waiting& waiting, Outcome&& outcome);
  void answer(Reply& reply);
  // Returns the deadline of a request that arrives now. Reads the clock once for each step.
  Instant request_deadline();

  void follow_memory();
  SaveMemory::Remedy save_remedy() const;
  void note_write(const Outcome& outcome);
  void follow_configuration(Instant now);
  bool was_removed(const io::PeerHello& hello) const;
  void durable(raft::WriteId id);
  void arm_timer(Instant now);
  void take(const io::DiskRoomFound& found);
  void part_closed();
  // In the file node_status.cc.
  NodeStatus::Role role() const;
  NodeStatus::PeerStatus peer_status(const raft::Member& member, Instant now) const;
  std::optional<ClusterMembers::Change> change() const;
  std::optional<ClusterMembers::Change> catching_up() const;
  void collect_consensus(Metrics& metrics) const;
  void collect_writes(Metrics& metrics) const;
  void collect_peers(Metrics& metrics) const;
  void collect_store(Metrics& metrics) const;

  const Options options_;
  const Handlers handlers_;
  io::PeerTransport& transport_;
  ClientPort& http_;
  MemoryWatch& memory_;
  MemoryRoom memory_room_ = MemoryRoom::kAmple;  // as the replica knows it
  SaveMemory save_memory_;
  Log& log_;
  NodeLog node_log_{log_};
  Instant leader_known_at_;  // when a leader was last known; at first, the start of this server

  std::unique_ptr<io::LogStore> store_;
  Replica replica_;
  StepMeters meters_;
  WatchStreams watches_;
  io::DiskWriter disk_;
  io::LogReader log_reader_;
  NodeSnapshots snapshots_;
  std::optional<io::DiskWatch> disk_watch_;
  DeferredMessages deferred_;

  WriteGatherer gatherer_;
  std::vector<Input> inputs_;
  std::vector<Input> stepping_;
  uv_timer_t timer_{};
  uv_timer_t scrub_timer_{};
  uv_timer_t tick_timer_{};
  bool due_ = true;
  bool waits_ended_ = false;
  bool closing_ = false;
  // Parts that are still open: three timers, disk_, log_reader_, disk_watch_ and snapshots_.
  int open_parts_ = 7;
  std::function<void()> closed_;

  PeerBook peers_;
  // The committed configuration and the leader when connections of removed members were last ended.
  raft::Index ended_up_to_;
  std::optional<raft::KnownLeader> ended_under_;

  std::uint64_t last_request_ = 0;
  IdTable<Waiting> waiting_;
  std::optional<Instant> request_deadline_;  // of the requests for the next step
  std::uint64_t pending_writes_ = 0;         // the writes in waiting_
  std::uint64_t failed_writes_ = 0;          // rejected, or with an unknown outcome
  WriteTrouble write_trouble_;
  // Requests that may wait for a lock, by ticket.
  std::map<io::HttpTicket, RequestId> locking_;
  struct Submitted {
    AdminCallback answered;
    bool writes = false;
  };
  IdTable<Submitted> submitted_;
};

}  // namespace anchor::server
