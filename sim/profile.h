#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "core/base/time.h"
#include "core/raft/raft_options.h"
#include "core/replica/replica.h"
#include "sim/choices.h"

namespace anchor::sim {

// A kind of fault that occurs from time to time and lasts a while; never, if `every` is zero.
struct Episodes {
  Duration every{};  // on average, over the whole cluster
  Duration longest{};
};

// The faults of one simulation.
struct Faults {
  // Faults of the network, for each message.
  std::uint32_t loss_ppm = 0;
  std::uint32_t duplicate_ppm = 0;
  std::uint32_t corrupt_ppm = 0;
  Duration delay_least = 50us;
  Duration delay_most = 300us;
  // Some messages take much longer, and others overtake them.
  std::uint32_t straggler_ppm = 0;
  Duration straggler_most{};
  // Messages on one link arrive in the order in which they were sent, as over one TCP connection.
  bool ordered_links = false;

  Episodes partitions;
  // Number of writes that are sent to a server when a partition begins. A leader that is
  // deposed by the partition then has a long log that no other server shares.
  std::uint64_t crowd = 0;
  Episodes resets;  // a connection and everything in transit on it are lost
  Episodes crashes;
  Episodes pauses;
  Episodes slow_disks;
  Episodes disk_shortages;  // of disk space or of memory; on one server, or on all
  Episodes clock_jumps;
  // Restarts with a state that differs from the one that log and snapshot produce. Clients' answers
  // are not checked then, because answers before the detection may be wrong.
  Episodes damages;
  // A process is started with an old copy of a member's disk, instead of the member or beside it.
  // This is done only if every other member knows that the copy is outdated; otherwise nothing is
  // promised.
  Episodes copies;
  // A process is started with a current copy of a member's disk, at an address of its own, while
  // the member continues. This is done only if all members follow the leader; otherwise nothing is
  // promised.
  Episodes clones;
  // An operator changes the members, or moves leadership.
  Episodes changes;
  // Probability that a node crashes while it carries out a step's output.
  std::uint32_t crash_in_step_ppm = 0;

  Duration disk_least = 100us;
  Duration disk_most = 400us;
  // Maximum duration of a write on a slow disk.
  Duration slow_disk_most{};
  // Probability that a read of old entries finds a damaged record.
  std::uint32_t damaged_record_ppm = 0;
  // Probability that the saving of a snapshot fails after a few operations.
  std::uint32_t failed_save_ppm = 0;
  // Maximum clock drift, fast or slow. If `drift_at_bound`, each clock drifts by exactly this much.
  std::uint32_t drift_ppm = 0;
  bool drift_at_bound = false;
};

// Returns the point in carrying out a step's output at which the node crashes; `points` if it does
// not. Crashes are more likely if the step has `changed` something.
std::uint64_t draw_crash_point(const Faults& faults, bool changed, std::uint64_t points,
                               Choices& choices, std::size_t node);
// Returns the initial time of a node's clock.
Duration draw_clock_offset(Choices& choices, std::size_t node);
// Returns the drift of a node's clock: positive if it is fast.
std::int32_t draw_drift_ppm(const Faults& faults, Choices& choices, std::size_t node);

// The cluster, load and faults of one simulation.
struct Mix {
  std::size_t nodes = 5;
  // Servers that do not exist at first and may be added.
  std::size_t spares = 0;
  std::size_t clients = 4;
  std::size_t watchers = 0;
  std::size_t keys = 8;
  // Maximum time between an answer to a client and its next request.
  Duration think_most = 100ms;
  std::size_t value_bytes_most = 64;
  // Whether a server may start with half or twice the election timeout.
  bool election_timeouts_differ = false;
  // Percentage of requests that are reads, and percentage of reads that accept the leader's lease.
  // Lease reads are linearizable only while clock drift stays within the bound.
  std::uint64_t reads = 35;
  std::uint64_t lease_reads = 30;
  raft::Options raft{};
  std::uint64_t apply_bytes = 1 << 20;
  std::uint64_t work_per_step = 64 << 10;
  std::size_t waiting_requests = 100'000;
  std::size_t waiting_bytes = 128 << 20;
  std::uint64_t snapshot_bytes = 64 << 20;
  // Whether a snapshot that is larger than that waits for more entries.
  bool defers_snapshots = false;
  std::uint64_t long_log_bytes = 0;
  std::uint64_t two_states_bytes = UINT64_MAX;
  Duration digest_interval = 10s;
  // About how often users and roles change. If zero, the cluster has none.
  Duration access_changes_every{};
  // Until this time, some processes report that they know only an older feature level.
  Duration old_versions_until{};
  // From this time on, the feature level is raised to the newest. If nullopt, it stays at 1, or at
  // 2 with access control.
  std::optional<Duration> etcd_level_from{};
  Faults faults{};
};

// Draws the options for one start of a node.
Replica::Options draw_replica_options(const Mix& mix, Choices& choices, std::size_t node);
Duration longest_election_timeout(const Mix& mix);

// Returns whether clocks never jump and drift within the bound. Lease reads are promised only then.
bool clocks_sound(const Mix& mix);

// Returns whether states are never damaged. Then all answers must be right, and no server has a
// reason to distrust its state.
inline bool states_sound(const Mix& mix) {
  return mix.faults.damages.every == Duration{};
}

// Returns whether the run has users and roles. Rights cannot be checked in damaged states.
inline bool has_access_control(const Mix& mix) {
  return mix.access_changes_every != Duration{} && states_sound(mix);
}

// A named family of mixes, from which each seed draws one. Not every fault is always on, since some
// would hide the bugs that others reveal (swarm testing: Groce and others, 2012).
struct Profile {
  std::string_view name;
  std::string_view description;
  Mix (*draw)(Choices& choices);
  // False if the faults go beyond what is promised, to show that the limit is needed.
  bool holds = true;
};

std::span<const Profile> profiles();
// Returns null if there is no profile of that name.
const Profile* find_profile(std::string_view name);

}  // namespace anchor::sim
