#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/discovery/peer_book.h"
#include "core/discovery/peer_search.h"
#include "core/discovery/split_watch.h"
#include "core/repair/repair.h"
#include "core/replica/reads/watches.h"
#include "core/replica/replica.h"
#include "core/start/forced_start.h"
#include "sim/world/action.h"
#include "sim/world/clock.h"
#include "sim/world/disk.h"
#include "sim/world/memory_use.h"

namespace anchor::sim {

inline constexpr raft::ClusterId kClusterId{0xa9c402};

inline raft::ServerId id_of(std::size_t number) {
  return raft::ServerId("n" + std::to_string(number + 1));
}

// The inverse of id_of(). Returns kMostServers for any other id.
inline std::size_t number_of(const raft::ServerId& id) {
  const std::string& name = id.name();
  std::size_t number = 0;
  if (name.starts_with('n')) std::from_chars(name.data() + 1, name.data() + name.size(), number);
  return std::min(number - 1, kMostServers);
}

inline std::string first_address_of(const raft::ServerId& id) {
  return id.name() + ":9001";
}

inline std::string http_address_of(const raft::ServerId& id) {
  return id.name() + ":10001";
}

// A process that decides whether --force-new-cluster acts.
struct Forcing {
  start::ForcedStart decision;
  storage::Salvaged data;
  std::map<std::string, Standing> heard{};  // in this round, by address
};

// A node: the production replica with a simulated disk, clock and network.
struct Node {
  Node(std::size_t its_number, DriftingClock its_clock)
      : number(its_number),
        id(id_of(its_number)),
        clock(its_clock),
        address(first_address_of(id)) {}
  static constexpr Duration kFarewell = 2s;
  // Maximum changes that one read of a watch examines. Small, so that a revision takes several
  // reads.
  static constexpr std::size_t kChangesLookedAt = 5;

  bool up() const { return replica.has_value(); }
  bool has_process() const { return up() || repair || forcing; }
  bool leads() const { return up() && replica->raft().is_leader(); }
  // Returns the first instant from `time` on at which the process gets the processor.
  Instant next_chance(Instant time) const {
    if (!starved) return time;
    const Duration phase = (time - Instant()) % starved->every;
    return phase < starved->runs ? time : time - phase + starved->every;
  }
  // Returns whether the disk has damage, or lacks a log that it has given up.
  bool needs_repair() const {
    return disk && (disk->damage() || disk->image().stable.hard_state.log_end_unknown);
  }
  void end_forcing() {
    forcing.reset();
    ++process_number;
  }

  std::size_t number;
  raft::ServerId id;
  // A process that runs with a copy of that node's disk. It must have no effect, and is not
  // checked.
  bool is_copy = false;
  bool is_clone = false;  // the copy is current, and its original runs
  // Nullopt if the server does not exist yet or has lost all its data.
  std::optional<Disk> disk{};
  DriftingClock clock;
  // How far the wall clock is ahead; nullopt if it was never set.
  std::optional<Duration> wall_clock_error{};
  Configure options{};

  // Whether the last process had --force-new-cluster.
  bool started_with_force = false;
  std::optional<Forcing> forcing{};
  // The cluster that the flag has made of this node's disk. It runs until the node joins again,
  // or an operator stops it.
  std::optional<raft::ClusterId> successor{};
  // The process's search for a successor, and since when it could have found each, by node.
  SplitWatch split{};
  std::map<std::size_t, Instant> meets_since{};
  bool has_yielded = false;  // the mark in the directory
  // While the process repairs its disk, and has no replica yet.
  std::optional<repair::Repair> repair{};
  // Nullopt while the process is down.
  std::optional<Replica> replica{};
  Replica::Options replica_options{};  // of the last replica
  // What the process sends about itself when it connects.
  std::shared_ptr<const raft::ServerStart> start{};
  // By member: the start number of the process whose connection this node has accepted.
  std::map<raft::Peer, std::uint64_t> accepted{};
  bool paused = false;
  bool stopping = false;
  bool has_led = false;  // in this process
  // Maximum duration of a write while the disk is slow; otherwise zero.
  Duration slow_disk{};
  // The average time of a sync, if it is not the background's.
  std::optional<Duration> sync{};
  // When the last operation ends that either of these has slowed down, which may outlast them.
  Instant slowed_until{};
  std::optional<Starve> starved{};
  Room room = Room::kAmple;
  MemoryUse memory{};
  // The numbers of faults so far, to tell whether one is the latest of its kind.
  std::uint64_t pauses = 0;
  std::uint64_t starvations = 0;
  std::uint64_t slow_disks = 0;
  std::uint64_t slow_syncs = 0;
  std::uint64_t shortages = 0;
  // A crash that waits for its moment.
  std::optional<Crash> doom{};
  // Whether the state differs from the one that the log produces.
  bool damaged = false;
  // The damage that the state gets at the next start.
  std::optional<Damage> starts_damaged{};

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
  // Number of the current process. Events for an earlier process are ignored.
  std::uint64_t process_number = 0;
  bool restart_is_planned = false;  // since its last process ended
  // Whether the disk is working on snapshots.
  bool snapshot_work = false;
  // Number of snapshots installed from leaders, over all processes of this node.
  std::uint64_t snapshots_installed = 0;
  // When the first part of the last snapshot arrived.
  Instant snapshot_begun{};

  DeferredMessages deferred{};
  Watches watches{kChangesLookedAt};
  bool has_etcd_watches = false;
  // The requests that this process has not answered yet.
  std::set<RequestId> requests{};
};

}  // namespace anchor::sim
