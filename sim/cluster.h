#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/discovery/peer_book.h"
#include "core/discovery/peer_search.h"
#include "core/replica/replica.h"
#include "core/replica/watches.h"
#include "sim/access_checks.h"
#include "sim/choices.h"
#include "sim/client_history.h"
#include "sim/clock.h"
#include "sim/cluster_checker.h"
#include "sim/disk.h"
#include "sim/event_queue.h"
#include "sim/network.h"
#include "sim/profile.h"

namespace anchor::sim {

// Called with the outcome of an administrator's request; null as for Answer.
using AdminCallback = std::function<void(const Outcome*)>;

inline std::string http_address_of(const raft::ServerId& id) {
  return id.name() + ":10001";
}

enum class Room : std::uint8_t { kAmple, kShortOfDisk, kShortOfMemory };

// A node: the production replica with a simulated disk, clock and network.
struct Node {
  Node(std::size_t number, DriftingClock clock);
  static constexpr Duration kFarewell = 2s;
  // Maximum changes that one read of a watch examines. Small, so that a revision takes several
  // reads.
  static constexpr std::size_t kChangesLookedAt = 5;

  bool up() const { return replica.has_value(); }

  std::size_t number;
  raft::ServerId id;
  // Nullopt if the server does not exist yet or has lost all its data.
  std::optional<Disk> disk{};
  DriftingClock clock;

  // Nullopt while the process is down.
  std::optional<Replica> replica{};
  // What the process sends about itself when it connects.
  std::shared_ptr<const raft::ServerStart> start{};
  // By member: the start number of the process whose connection this node has accepted.
  std::map<raft::Peer, std::uint64_t> accepted{};
  bool paused = false;
  bool slow_disk = false;
  Room room = Room::kAmple;
  // Whether the state differs from the one that the log produces.
  bool damaged = false;
  // Whether the state will be damaged at the next start.
  bool starts_damaged = false;

  // This node's address. Messages that are sent to another address do not arrive.
  std::string address;
  // The addresses that this node sends to, and its search for members while it has no leader.
  PeerBook peers{kFarewell};
  std::optional<PeerSearch> search{};
  // The address that each connected peer gave for itself.
  std::map<raft::Peer, std::string> said{};

  // Inputs for the next step, and when that step is due.
  std::vector<Input> inputs{};
  std::optional<raft::WriteId> persisted{};
  std::optional<Instant> wake{};
  std::uint64_t wake_ordinal = 0;
  // When the last step without inputs ran, and how many more such steps followed at that time.
  Instant stepped{};
  std::uint32_t idle_steps = 0;
  // Number of the current process. Disk completions for an earlier process are ignored.
  std::uint64_t process_number = 0;
  // Whether the disk is working on snapshots.
  bool snapshot_work = false;
  // Number of snapshots installed from leaders, over all processes of this node.
  std::uint64_t snapshots_installed = 0;

  DeferredMessages deferred{};
  Watches watches{kChangesLookedAt};
  std::map<RequestId, OperationId> requests{};
  // Locks that clients requested from this process and whose requests have no known outcome.
  std::multiset<std::string> lines{};
  std::map<RequestId, AdminCallback> admin_requests{};
};

// Called with the outcome of an operation; null if the connection broke, so that it is unknown.
using Answer = std::function<void(OperationId, const Outcome*)>;
// Called with each line of the trace and its time.
using Trace = std::function<void(Instant, const std::string&)>;

// Runs a cluster on one thread: production replicas with virtual networks, disks and clocks. Every
// event is followed by checks of the whole cluster, which throw a Violation.
class Cluster {
 public:
  Cluster(const Mix& mix, Choices& choices, FaultCounts& faults, Trace trace);

  Instant now() const { return now_; }
  // Processes all events up to `end`.
  void run_until(Instant end);
  // Calls `action` after `delay`.
  void after(Duration delay, std::function<void()> action);

  std::size_t size() const { return nodes_.size(); }
  const Node& node(std::size_t number) const { return nodes_[number]; }
  Network& network() { return network_; }
  const ClusterChecker& checker() const { return checker_; }
  const History& history() const { return history_; }
  // Returns null if the mix stays at feature level 1, or damages states.
  AccessChecks* access_checks() { return access_ ? &*access_ : nullptr; }
  AccessCounts access_counts() const { return access_ ? access_->counts() : AccessCounts(); }
  EtcdCounts etcd_counts() const { return access_ ? access_->etcd_counts() : EtcdCounts(); }
  std::uint64_t event_count() const { return events_; }
  std::uint64_t step_count() const { return steps_; }
  std::uint64_t elections() const { return elections_; }
  // Returns when a leader's log was last so long that writes were delayed.
  Instant writes_slowed() const { return writes_slowed_; }
  // Returns a hash of all events and their effects. A seed gives the same hash on every machine.
  std::uint64_t hash() const { return hash_; }

  // Submits a client's request. Its outcome is reported exactly once. Requires: the node is up.
  OperationId submit(std::size_t number, ClientRequestBody request, const Caller& caller = {});
  // Tells the node that the operation's client has disconnected.
  void abandon(std::size_t number, OperationId operation);
  // Returns the locks whose queues may hold entries that are deleted only when their leases end:
  // the node that would have deleted them has crashed or is not among `nodes`.
  std::set<std::string> forsaken_locks(const std::vector<bool>& nodes) const;
  // Submits an administrator's request. `callback` is called once, unless the node stays paused.
  void administer(std::size_t number, raft::AdminRequest request, AdminCallback callback,
                  const Caller& caller = Caller::server());
  // Opens a watch. Requires: the node is up, serves, and knows the rights.
  WatchId watch(std::size_t number, WatchedKeys keys, kv::Revision from, const Caller& caller);
  // Returns whether watches that were opened in this process of the node still exist.
  bool watches(std::size_t number, std::uint64_t process_number) const;
  // Reads the next events of a watch. Requires: watches() returns true for its process.
  std::variant<Watches::Events, Watches::Resync, kv::Denied> read_watch(std::size_t number,
                                                                        WatchId id,
                                                                        std::size_t bytes_most);
  void end_watch(std::size_t number, std::uint64_t process_number, WatchId id);
  void on_answer(Answer answer) { answer_ = std::move(answer); }

  void crash(std::size_t number);
  // Starts the node, if it has a disk.
  void restart(std::size_t number);
  // Damages the node's state at its next start. Requires: the node is down.
  void damage(std::size_t number) { nodes_[number].starts_damaged = true; }
  bool any_damaged() const;
  // Returns the leader of the latest term among the nodes that are up, and in `among` if that is
  // given. Returns nullopt if none of them leads.
  std::optional<std::size_t> leader(const std::vector<bool>* among = nullptr) const;
  // Starts a new node as the member that `members` lists. Requires: the node has no disk.
  void join(std::size_t number, const raft::Configuration& members);
  // Deletes all data of the node. Requires: it is no longer a member.
  void wipe(std::size_t number);
  // --- Copies of disks (cluster_copies.cc)
  // Copies the node's disk in its current state, and drops an earlier copy.
  void copy_disk(std::size_t number);
  // Returns whether every other member knows of progress that the copied member made after the
  // copy. A process that runs with the copy must then have no effect.
  bool copy_known_outdated() const;
  // Returns whether every node is up and follows the same leader.
  bool all_follow_leader() const;
  // Returns the node that the copy was taken from. Requires: there is a copy.
  std::size_t copied_node() const;
  // Starts a process with the copy, under the ID and at the network location of the copied node,
  // which may be running too. If `elsewhere`, the process has its own address. The process ends as
  // soon as a member refuses it as outdated.
  void start_copy(bool elsewhere);
  void end_copy();
  bool copy_runs() const { return copy_.up(); }

  // Restarts the node at a new address, which no other node knows.
  void move(std::size_t number);
  // Restarts the node if it reports an old feature level and the time of old versions is over.
  void upgrade(std::size_t number);
  // Lets all nodes that can reach this one connect to it. Otherwise a connection begins with its
  // first message. Requires: the node is up.
  void connect_to(std::size_t number);
  void pause(std::size_t number);
  void resume(std::size_t number);
  void set_slow_disk(std::size_t number, bool slow) { nodes_[number].slow_disk = slow; }
  void set_room(std::size_t number, Room room);
  void jump_clock(std::size_t number, Duration forward);
  // Breaks a connection. The sender notices.
  void reset_connection(std::size_t from, std::size_t to);
  // Returns the time to send snapshots to all these nodes in turn. Requires: the nodes are up.
  Duration sending_time(const std::vector<bool>& core) const;
  // From now on these nodes do not crash within a step, and their disks are fast.
  void spare(const std::vector<bool>& spared) { spared_ = spared; }
  // Sets the function to call after a node has crashed within a step.
  void on_crash(std::function<void(std::size_t)> crashed) { crashed_ = std::move(crashed); }

 private:
  struct Turn {
    std::size_t node;
    std::uint64_t ordinal;
  };
  struct DiskDone {
    std::size_t node;
    std::uint64_t process_number;
  };
  struct SnapshotWork {
    std::size_t node;
    std::uint64_t process_number;
  };
  struct LogReadDone {
    std::size_t node;
    std::uint64_t process_number;
    raft::LogRead read;
  };
  // Identifies the process that an event is for: the node's number, or the number after the last
  // node for the process with a copied disk.
  using Slot = std::size_t;
  struct Arrival {
    Slot from;
    Slot to;
    std::shared_ptr<const raft::ServerStart> sender;
    Delivery delivery;
  };
  struct Alarm {
    std::function<void()> action;
  };
  using Event = std::variant<Turn, DiskDone, SnapshotWork, LogReadDone, Arrival, Alarm>;

  void happen(const Turn& turn);
  void happen(const DiskDone& done);
  void happen(const SnapshotWork& work);
  void happen(const LogReadDone& done);
  void happen(const Arrival& arrival);
  void happen(const Alarm& alarm) { alarm.action(); }

  static constexpr raft::ClusterId kClusterId{0xa9c402};

  Node& at(Slot slot) { return slot == nodes_.size() ? copy_ : nodes_[slot]; }
  Slot slot_of(const Node& node) const { return is_copy(node) ? nodes_.size() : node.number; }
  bool is_copy(const Node& node) const { return &node == &copy_; }
  void tend(Node& node);
  void look_for_members(Node& node);
  void register_address(Node& node);
  Slot route(const Node& sender, const raft::Peer& to) const;
  bool welcomes(Node& node, const Arrival& arrival);
  void disconnect(const Node& process, Node& node);
  void stop(Node& node);
  void start(Node& node);
  raft::ServerStart draw_start(const Node& node);

  void wake(Node& node, Instant at);
  void wake_within_turn(Node& node);
  void give(Node& node, Input input);
  void report_room(Node& node);
  void check_busy(Node& node, bool idle);
  void check_rest();
  void start_damaged(Node& node, kv::Store& store);
  void check_silence(const Node& node, bool served, const Output& output) const;
  void step(Node& node);
  void carry_out(Node& node, Output output);
  bool crash_point(Node& node, std::uint64_t point, std::uint64_t chosen);
  bool reaches(Node& node, const raft::Message& message);
  void send(Node& node, const std::vector<raft::Message>& messages);
  RequestId give_request(Node& node, RequestBody body, const Caller& caller);
  void answer(Node& node, const Reply& reply);
  void give_disk(Node& node, Disk disk);
  void start_disk(Node& node);
  Duration disk_latency(const Node& node, Stream stream);
  void work_on_snapshots(Node& node, Output& output);
  void go_on_with_snapshots(Node& node);
  bool spared(const Node& node) const { return !spared_.empty() && spared_[node.number]; }
  void note(std::uint64_t value) { hash_ = mix64(hash_ ^ value); }
  void trace(const Node& node, std::string_view what);

  const Mix& mix_;
  Choices& choices_;
  FaultCounts& faults_;
  Trace trace_;
  std::vector<const DiskImage*> images_;
  std::vector<Node> nodes_;
  // The process that runs with a copy of a node's disk. Only the other nodes are checked.
  Node copy_;
  std::optional<Disk> copied_disk_;
  std::uint64_t starts_ = 0;
  std::uint64_t last_port_ = 9001;
  Network network_;
  ClusterChecker checker_;
  History history_;
  std::optional<AccessChecks> access_;
  Answer answer_;
  std::function<void(std::size_t)> crashed_;
  std::vector<bool> spared_;
  std::set<std::string> forsaken_;  // of nodes that crashed

  Instant now_{};
  EventQueue<Event> queue_;
  std::uint64_t last_request_ = 0;
  std::uint64_t events_ = 0;
  Instant period_end_{};
  std::uint64_t events_before_period_ = 0;
  std::uint64_t steps_ = 0;
  std::uint64_t elections_ = 0;
  Instant writes_slowed_{};
  std::uint64_t hash_ = 0;
};

}  // namespace anchor::sim
