#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "sim/world/choices.h"
#include "sim/world/setup.h"

namespace anchor::sim {

// A kind of fault that occurs from time to time and lasts a while; never, if `every` is zero.
struct Episodes {
  Duration every{};  // on average, over the whole cluster
  Duration longest{};
};

// The faults that the actors of one simulation cause.
struct Faults {
  Episodes partitions;
  // Number of writes that are sent to a server when a partition begins. A leader that is
  // deposed by the partition then has a long log that no other server shares.
  std::uint64_t crowd = 0;
  Episodes strandings;  // FaultInjector::strand_leader()
  Episodes blockages;   // links drop only large messages
  Episodes resets;      // a connection and everything in transit on it are lost
  // Single messages are lost, or arrive one or more election timeouts late.
  Episodes intercepts;
  // A forwarded request arrives again after thousands of others.
  Episodes late_repeats;
  Episodes crashes;
  // A node crashes while it carries out a step's output, or between two writes of its disk.
  Episodes untimely_crashes;
  Episodes stops;  // the longest time is that of the drain
  Episodes pauses;
  Episodes starvations;
  Episodes slow_links;
  Episodes slow_disks;
  Episodes disk_shortages;  // of disk space or of memory; on one server, or on all
  Episodes clock_jumps;
  Episodes wrong_wall_clocks;
  Episodes purges;
  Episodes damages;
  Episodes rots;          // of one server's disk, or of a record on each
  Episodes torn_commits;  // on one server, or on some when all crash together
  // A server starts with --force-new-cluster, while some others are down or cut off.
  Episodes forced_starts;
  Episodes copies;
  Episodes clones;
  // An operator changes the members, or moves leadership.
  Episodes changes;
  // Maximum duration of a write on a slow disk.
  Duration slow_disk_most{};
};

// The clients of one simulation.
struct Load {
  std::size_t clients = 4;
  std::size_t watchers = 0;
  std::size_t keys = 8;
  // Maximum time between an answer to a client and its next request.
  Duration think_most = 100ms;
  std::size_t value_bytes_most = 64;
  // Percentage of requests that are reads, and percentage of reads that accept the leader's lease.
  std::uint64_t reads = 35;
  std::uint64_t lease_reads = 30;
};

// Returns the name of one of the clients' keys. Some names share their first eight bytes, some end
// with the highest byte, some are in folders, and some are long.
std::string key_name(std::uint64_t number);

// The cluster, load and faults of one simulation.
struct Mix : Setup, Load {
  // Whether each start of a server may have timeouts, limits and a priority of its own.
  bool options_differ = false;
  // About how often users and roles change. If zero, the cluster has none.
  Duration access_changes_every{};
  // Until this time, some processes report the feature level of the last release.
  Duration old_versions_until{};
  // From this time on, an operator raises the feature level to the newest; never, if nullopt.
  std::optional<Duration> upgrade_from{};
  // About how often an operator changes the rules of compression; never, if zero.
  Duration compression_changes_every{};
  // About how often an operator changes a quota, or a team runs into one; never, if zero.
  Duration quota_changes_every{};
  // About how often a client calls etcd's API; never, if zero.
  Duration etcd_calls_every{};
  // About how often greedy clients send a burst; never, if zero.
  Duration bursts_every{};
  // Percentage of the important moments at which a fault strikes (AimedFaults).
  std::uint64_t aimed_percent = 0;
  // The run ends early, and checks the recovery only for some seeds.
  bool brief = false;
  // The run is that of run_placement().
  bool only_placement = false;
  Faults faults{};
};

// Returns whether the run has users and roles.
inline bool has_access_control(const Mix& mix) {
  return mix.access_changes_every != Duration{};
}

// A named family of mixes, from which each seed draws one. Not every fault is always on, since some
// would hide the bugs that others reveal (swarm testing: Groce and others, 2012).
struct Profile {
  std::string_view name;
  std::string_view description;
  Mix (*draw)(Choices& choices);
  // Otherwise its runs break promises on purpose.
  bool is_sound = true;
};

std::span<const Profile> profiles();
std::vector<const Profile*> sound_profiles();
// Returns null if there is no profile of that name.
const Profile* find_profile(std::string_view name);

}  // namespace anchor::sim
