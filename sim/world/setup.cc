#include "sim/world/setup.h"

#include <string>

namespace anchor::sim {
namespace {

bool is_within_steady_limits(const Setup& setup) {
  const Background& given = setup.background;
  const Background only_slow{.delay_least = given.delay_least,
                             .delay_most = given.delay_most,
                             .ordered_links = true,
                             .bandwidth = given.bandwidth,
                             .disk_least = given.disk_least,
                             .disk_most = given.disk_most,
                             .counts_syncs = true,
                             .disk_bytes_per_second = given.disk_bytes_per_second};
  const raft::Options usual;
  return given == only_slow && SteadyLimits::allow(given.bandwidth) &&
         2 * given.delay_most <= SteadyLimits::kRoundTrip &&
         given.disk_least + given.disk_most <= 2 * SteadyLimits::kSync &&
         (given.disk_bytes_per_second == 0 ||
          given.disk_bytes_per_second >= SteadyLimits::kDiskBytesPerSecond) &&
         setup.raft.election_timeout >= usual.election_timeout &&
         setup.raft.election_timeout <= 1s && setup.raft.ping_interval == 1s &&
         6 * setup.raft.heartbeat_interval <= setup.raft.election_timeout;
}

}  // namespace

Result<void> check_setup(const Setup& setup) {
  const raft::Options& raft = setup.raft;
  const Background& background = setup.background;
  if (setup.nodes == 0 || setup.nodes > kMostServers || setup.spares > kMostServers - setup.nodes) {
    return failure("there must be 1 to " + std::to_string(kMostServers) +
                   " servers, with the spares");
  }
  if (setup.taken_over && (setup.restored_keys == 0 || setup.nodes > 7))
    return failure("'taken-over' needs 'restored-keys', and at most 7 servers");
  if (setup.restored_keys != 0 &&
      ((setup.nodes != 1 && !setup.taken_over) || setup.restored_keys > 1000))
    return failure("a restored cluster begins with one server and at most 1,000 keys");
  if (setup.first_level == 0 || setup.first_level > kv::kFeatureLevel)
    return failure("the feature level must be from 1 to " + std::to_string(kv::kFeatureLevel));
  if (raft.heartbeat_interval < 1ms || 3 * raft.heartbeat_interval >= raft.election_timeout)
    return failure(
        "the heartbeat interval must be at least 1ms, and below a third of the election timeout");
  if (raft.ping_interval != Duration() && raft.ping_interval < 100ms)
    return failure("the ping interval must be at least 100ms");
  if (background.delay_least > background.delay_most ||
      background.disk_least > background.disk_most)
    return failure("a shortest time is above its longest time");
  if (background.straggler_ppm != 0 && background.straggler_most < background.delay_most)
    return failure("stragglers must take longer than the longest delay");
  if (background.drift_ppm > 500'000 || raft.max_clock_drift_ppm > 500'000)
    return failure("clocks drift by at most 50%");
  for (const std::uint64_t limit :
       {raft.append_bytes, raft.window_messages, raft.window_bytes, raft.snapshot_chunk_bytes,
        raft.snapshot_window_bytes, raft.snapshot_bytes_per_second, setup.apply_bytes,
        setup.work_per_step, setup.unapplied_work, setup.snapshot_bytes, raft.uncommitted_bytes,
        setup.waiting_requests, setup.waiting_bytes, setup.training_bytes}) {
    if (limit == 0) return failure("a limit, a window or a rate is zero");
  }
  if (setup.steady && !is_within_steady_limits(setup)) {
    return failure(
        "'steady' needs 'ordered-links', 'counts-syncs', 'ping-interval 1s', no random faults, an "
        "election timeout from 300ms to 1s with six heartbeats, and links and disks within the "
        "limits of "
        "docs/internals/simulator.md");
  }
  if (setup.digest_interval < 1ms) return failure("the digest interval must be at least 1ms");
  if (setup.compression_pause < 1ms) return failure("the compression pause must be at least 1ms");
  // Servers with different states would disagree on whether a write must be sent again.
  if (setup.damaged_states && setup.training_bytes < Setup().training_bytes)
    return failure("states cannot be damaged in a cluster that trains dictionaries early");
  if (raft.log_bytes / 6 < setup.snapshot_bytes)
    return failure("the log must have room for six times the entries between two snapshots");
  // Otherwise the leader delays writes for as long as it keeps the log for a follower.
  const bool small_log = raft.log_bytes < raft::Options().log_bytes;
  if (small_log && raft.log_bytes / 8 < setup.snapshot_bytes + raft.trailing_bytes)
    return failure("a small log must have room for eight times the entries that it keeps anyway");
  return {};
}

Replica::Options replica_options(const Setup& setup, Duration election_timeout,
                                 std::uint64_t seed) {
  raft::Options raft = setup.raft;
  raft.election_timeout = election_timeout;
  return {.raft = raft,
          .seed = seed,
          .leader_wait = 4 * election_timeout,
          .waiting_requests = setup.waiting_requests,
          .waiting_bytes = setup.waiting_bytes,
          .apply_bytes = setup.apply_bytes,
          .work_per_step = setup.work_per_step,
          .unapplied_work = setup.unapplied_work,
          // There are few leases. With this limit they are still loaded in several steps.
          .leases_per_step = 2,
          .snapshot_bytes = setup.snapshot_bytes,
          .long_log_bytes = setup.long_log_bytes,
          .two_states_bytes = setup.two_states_bytes,
          .dropped_history_bytes = 1000,
          .digest_interval = setup.digest_interval,
          .training_bytes = setup.training_bytes,
          .compression_pause = setup.compression_pause,
          .dictionary_grace = setup.dictionary_grace,
          .check_invariants = true};
}

}  // namespace anchor::sim
