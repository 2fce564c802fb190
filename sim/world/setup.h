#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/repair/doubt.h"
#include "core/replica/replica.h"
#include "sim/world/tcp_flow.h"

namespace anchor::sim {

// Delays and faults that are not actions: the world draws them from its seed.
struct Background {
  // For each message.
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
  // Of each link. With a limit, messages keep their order.
  Bandwidth bandwidth{};
  // Maximum time that a packet waits before a busy link.
  Duration queue = 100ms;
  // Probability that TCP must send a packet again. It applies to links with a limited bandwidth.
  std::uint32_t packet_loss_ppm = 0;

  // The time of a write; with `counts_syncs`, of each sync that a real server would make for it.
  Duration disk_least = 100us;
  Duration disk_most = 400us;
  bool counts_syncs = false;
  // Zero means no limit.
  std::uint64_t disk_bytes_per_second = 0;
  // Probability that a read of old entries finds a damaged record.
  std::uint32_t damaged_record_ppm = 0;
  // Probability that the saving of a snapshot fails after a few operations.
  std::uint32_t failed_save_ppm = 0;
  // Maximum time until a server goes on with work that a step has left, so that deadlines, messages
  // and faults come between its slices.
  Duration slice_most{};
  // Each step takes one input, unless a crowd waits. Some checks cannot judge a step with several.
  bool single_inputs = false;
  // Maximum duration of a CompressionJob.
  Duration job_most = 5ms;
  // Maximum clock drift, fast or slow. If `drift_at_bound`, each clock drifts by exactly this much.
  std::uint32_t drift_ppm = 0;
  bool drift_at_bound = false;

  friend bool operator==(const Background&, const Background&) = default;
};

// Maximum number of servers, including spares.
inline constexpr std::size_t kMostServers = 16;

// A Setup::training_bytes that no run reaches. Without a dictionary, values keep their size.
inline constexpr std::uint64_t kNoTraining = 1ULL << 50;

// What a world is made from. It is the head of a trace.
struct Setup {
  std::uint64_t seed = 1;
  std::size_t nodes = 3;
  // Servers that do not exist at first and may be added.
  std::size_t spares = 0;
  // If not zero, the first server starts from a backup with this many keys.
  std::size_t restored_keys = 0;
  // The founders take those keys over from etcd instead, and may be several.
  bool taken_over = false;
  // The feature level of the founders' data. Below kv::kLowestLevel, that data stands for an old
  // release's.
  std::uint64_t first_level = kv::kFeatureLevel;

  raft::Options raft{};
  std::uint64_t apply_bytes = 1 << 20;
  std::uint64_t work_per_step = 64 << 10;
  std::uint64_t unapplied_work = 128 << 10;
  std::size_t waiting_requests = 100'000;
  std::size_t waiting_bytes = 128 << 20;
  std::uint64_t snapshot_bytes = 64 << 20;
  std::uint64_t long_log_bytes = 0;
  std::uint64_t two_states_bytes = UINT64_MAX;
  // If not zero, each server's shortage of memory also follows from the items that it holds.
  std::uint64_t memory_bytes = 0;
  Duration digest_interval = 10s;
  std::uint64_t training_bytes = 1 << 20;
  Duration compression_pause = 20ms;
  Duration dictionary_grace = 10s;
  Duration torn_commit_grace = repair::kTornCommitGrace;

  Background background{};
  // Whether hosts refuse connections: after the end of a process, and once after a Reset, as a
  // firewall may. Otherwise such attempts get no answer.
  bool refusals = false;
  // Whether states may be damaged. Answers are not checked after the first damage, because those
  // before its detection may be wrong.
  bool damaged_states = false;
  // Whether clocks may jump. What depends on their drift is not checked after the first jump.
  bool clock_jumps = false;
  // Checks leaders' leases although the clocks are not sound, to show that the limit is needed.
  bool trusts_any_clock = false;
  // Lets leases fail in the servers, until a client reads a value that was overwritten.
  bool waits_for_harm = false;
  // Checks what is promised for links and disks that are only slow (SteadyChecks).
  bool steady = false;
};

// The limits within which a cluster with default options must hold steady.
struct SteadyLimits {
  static constexpr Bandwidth kBandwidth{10'000'000};
  static constexpr Duration kRoundTrip = 300ms;
  static constexpr Duration kSync = 1s;
  static constexpr std::uint64_t kDiskBytesPerSecond = 10 << 20;

  static bool allow(Bandwidth bandwidth) { return !bandwidth.limited() || bandwidth >= kBandwidth; }
};

// Fails if servers would refuse these options, or if their limits contradict each other.
Result<void> check_setup(const Setup& setup);

// Returns whether clocks never jump and drift within the bound.
inline bool clocks_sound(const Setup& setup) {
  return !setup.clock_jumps && setup.background.drift_ppm <= setup.raft.max_clock_drift_ppm;
}

// Returns whether lease reads must be linearizable.
inline bool leases_promised(const Setup& setup) {
  return clocks_sound(setup) || setup.trusts_any_clock || setup.waits_for_harm;
}

// Returns whether clients may send lease reads: they are promised at least until a clock jumps.
inline bool allows_lease_reads(const Setup& setup) {
  return setup.background.drift_ppm <= setup.raft.max_clock_drift_ppm || leases_promised(setup);
}

inline bool has_second_connection(const Setup& setup) {
  return setup.raft.ping_interval != Duration();
}

Replica::Options replica_options(const Setup& setup, Duration election_timeout, std::uint64_t seed);

}  // namespace anchor::sim
