#include "sim/actors/mix_parts.h"

#include <algorithm>
#include <array>

namespace anchor::sim {

void add_access_control(Mix& mix, Choices& choices) {
  mix.access_changes_every = choices.between(100ms, 1s, Stream::kAccess);
}

void add_upgrade(Mix& mix, Choices& choices) {
  mix.first_level = one_of({1, 4, 5, 6, 7, 7}, choices);
  if (choices.below(4, Stream::kEtcd) != 0)
    mix.upgrade_from = choices.between(0s, 2s, Stream::kEtcd);
  if (coin(choices)) mix.old_versions_until = 2s;
}

Mix draw_cluster(Choices& choices) {
  Mix mix;
  mix.nodes = one_of({3, 3, 5, 5, 4, 2, 1, 7}, choices);
  mix.clients = 1 + choices.below(8, Stream::kMix);
  mix.watchers = choices.below(4, Stream::kMix);
  mix.keys = scaled(1, 100, choices);
  mix.think_most = one_of({20ms, 50ms, 200ms}, choices);
  mix.value_bytes_most = scaled(8, 600, choices);
  mix.reads = one_of({35, 35, 85}, choices);
  mix.lease_reads = one_of({30, 30, 90}, choices);
  const Duration timeout = one_of({150ms, 300ms, 300ms, 1000ms}, choices);
  mix.raft.election_timeout = timeout;
  mix.raft.heartbeat_interval = timeout / static_cast<int>(4 + choices.below(6, Stream::kMix));
  mix.raft.append_bytes = limit(1 << 20, 16, 8192, choices);
  mix.raft.window_messages = limit(256, 1, 16, choices);
  if (coin(choices)) mix.raft.window_bytes = scaled(2 << 10, 32 << 10, choices);
  if (coin(choices)) mix.raft.uncommitted_bytes = limit(64 << 20, 16 << 10, 64 << 10, choices);
  mix.apply_bytes = limit(1 << 20, 8, 4096, choices);
  // So little that followers get entries from the disk in every run.
  mix.raft.tail_bytes = coin(choices) ? 0 : scaled(50, 2000, choices);
  mix.work_per_step = limit(64 << 10, 1, 64, choices);
  mix.waiting_requests = coin(choices) ? limit(100'000, 60, 200, choices) : 100'000;
  if (coin(choices)) mix.waiting_bytes = limit(128 << 20, 50'000, 200'000, choices);
  mix.digest_interval = one_of({500ms, 2000ms, 10'000ms}, choices);
  if (choices.below(4, Stream::kConditions) != 0) mix.raft.ping_interval = 1s;
  mix.refusals = choices.below(3, Stream::kRefusals) != 0;
  if (choices.below(5, Stream::kAccess) < 2) add_access_control(mix, choices);
  if (choices.below(6, Stream::kEtcd) == 0) add_upgrade(mix, choices);
  if (choices.below(4, Stream::kQuotas) == 0)
    mix.quota_changes_every = choices.between(50ms, 500ms, Stream::kQuotas);
  return mix;
}

void add_snapshots(Mix& mix, Choices& choices) {
  mix.snapshot_bytes = scaled(1 << 10, 64 << 10, choices);
  mix.raft.trailing_bytes = coin(choices) ? 0 : scaled(256, 16 << 10, choices);
  mix.raft.snapshot_chunk_bytes = limit(256 << 10, 100, 4000, choices);
  // Many chunks in flight, but few enough that resending them does not look like an endless loop.
  const std::uint64_t wide = 200 * mix.raft.snapshot_chunk_bytes;
  mix.raft.snapshot_window_bytes = one_of<std::uint64_t>({1, 2000, wide}, choices);
  mix.raft.snapshot_bytes_per_second = one_of({20 << 10, 1 << 20, 128 << 20}, choices);
  mix.long_log_bytes = one_of({0, 4, 1000}, choices) * mix.snapshot_bytes;
  mix.two_states_bytes = one_of<std::uint64_t>({UINT64_MAX, UINT64_MAX, 0, 20'000}, choices);
  mix.background.damaged_record_ppm = one_of({0, 0, 10'000, 200'000}, choices);
  if (coin(choices) && coin(choices)) mix.faults.purges = {.every = 3s, .longest = {}};
  if (choices.below(2, Stream::kFailedSaves) == 0) mix.background.failed_save_ppm = 300'000;
  if (!coin(choices)) return;
  // With a small limit for the log, snapshots are sent fast. Otherwise the leader would delay
  // writes for as long as it keeps the log for a follower.
  mix.raft.log_bytes = one_of({8, 32}, choices) * (mix.snapshot_bytes + mix.raft.trailing_bytes);
  mix.raft.snapshot_window_bytes = wide;
  mix.raft.snapshot_bytes_per_second = 128 << 20;
}

void add_slow_snapshots(Mix& mix, Choices& choices) {
  mix.clients = 8;
  mix.keys = 32;
  mix.think_most = 20ms;
  mix.value_bytes_most = 400;
  mix.snapshot_bytes = 1 << 10;
  mix.raft.trailing_bytes = 0;
  mix.raft.snapshot_chunk_bytes = one_of({100, 1000}, choices);
  mix.raft.snapshot_bytes_per_second = 20 << 10;
  mix.raft.append_bytes = one_of({512, 1}, choices);
  mix.raft.window_messages = one_of({3, 1}, choices);
}

void add_deposed_leaders(Mix& mix, Choices& choices) {
  mix.clients = 2;
  mix.think_most = 200ms;
  mix.snapshot_bytes = 1 << 10;
  mix.raft.trailing_bytes = 0;
  mix.faults.partitions = {.every = one_of({500ms, 1000ms}, choices),
                           .longest = one_of({500ms, 2000ms}, choices)};
  mix.faults.crowd = 200;
}

void add_network_faults(Mix& mix, Choices& choices) {
  Faults& faults = mix.faults;
  if (coin(choices)) mix.background.loss_ppm = one_of({1'000, 10'000, 50'000, 200'000}, choices);
  if (coin(choices)) mix.background.duplicate_ppm = one_of({1'000, 50'000, 200'000}, choices);
  if (coin(choices)) mix.background.corrupt_ppm = one_of({1'000, 20'000}, choices);
  mix.background.ordered_links = coin(choices);
  if (coin(choices)) mix.background.delay_most = one_of({1ms, 10ms, 60ms}, choices);
  if (coin(choices)) {
    mix.background.straggler_ppm = one_of({1'000, 20'000, 100'000}, choices);
    mix.background.straggler_most = one_of({100ms, 1000ms, 5000ms}, choices);
  }
  if (coin(choices)) {
    faults.partitions = {.every = one_of({500ms, 2000ms, 5000ms}, choices),
                         .longest = one_of({500ms, 2000ms, 8000ms}, choices)};
    faults.crowd = coin(choices) ? 0 : scaled(4, 256, choices);
  }
  if (coin(choices)) faults.resets = {.every = one_of({100ms, 1000ms}, choices), .longest = {}};
  if (coin(choices)) faults.intercepts = {.every = one_of({50ms, 500ms}, choices), .longest = {}};
  if (choices.below(4, Stream::kConditions) == 0) faults.slow_links = {.every = 2s, .longest = 4s};
  if (choices.below(6, Stream::kBlockages) == 0) faults.blockages = {.every = 6s, .longest = 15s};
  if (choices.below(16, Stream::kMix) == 0) faults.late_repeats = {.every = 8s, .longest = {}};
}

void add_node_faults(Mix& mix, Choices& choices) {
  Faults& faults = mix.faults;
  if (coin(choices)) {
    faults.crashes = {.every = one_of({300ms, 1000ms, 4000ms}, choices),
                      .longest = one_of({20ms, 500ms, 3000ms}, choices)};
  }
  if (coin(choices)) {
    faults.untimely_crashes = {.every = one_of({100ms, 400ms, 2000ms}, choices),
                               .longest = std::max<Duration>(500ms, faults.crashes.longest)};
  }
  if (coin(choices)) {
    faults.pauses = {.every = one_of({500ms, 2000ms, 5000ms}, choices),
                     .longest = one_of({100ms, 1000ms, 4000ms}, choices)};
  }
  if (choices.below(4, Stream::kStops) == 0) faults.stops = {.every = 4s, .longest = 4s};
  if (choices.below(4, Stream::kConditions) == 0) faults.starvations = {.every = 2s, .longest = 4s};
  mix.background.slice_most = std::array{0us, 300us, 10'000us}[choices.below(3, Stream::kSlices)];
  if (coin(choices)) mix.background.drift_ppm = one_of({1'000, 10'000, 50'000, 200'000}, choices);
  mix.background.drift_at_bound = coin(choices);
  mix.background.single_inputs = coin(choices) && coin(choices);
  mix.options_differ = coin(choices);
  if (choices.below(3, Stream::kWallClocks) == 0)
    faults.wrong_wall_clocks = {.every = 3s, .longest = 3600s};
  // Rarely, since nothing that depends on clocks is promised after the first jump.
  if (coin(choices) && coin(choices)) {
    faults.clock_jumps = {.every = 2000ms, .longest = one_of({50ms, 2000ms}, choices)};
    mix.clock_jumps = true;
  }
}

void add_disk_faults(Mix& mix, Choices& choices) {
  Faults& faults = mix.faults;
  if (coin(choices)) mix.background.disk_most = one_of({2ms, 10ms, 50ms, 300ms}, choices);
  mix.background.counts_syncs = choices.below(2, Stream::kConditions) == 0;
  if (coin(choices)) {
    faults.slow_disks = {.every = one_of({1000ms, 4000ms}, choices),
                         .longest = one_of({500ms, 3000ms}, choices)};
    faults.slow_disk_most = one_of({50ms, 500ms, 2000ms}, choices);
  }
  if (coin(choices) && coin(choices)) {
    faults.disk_shortages = {.every = one_of({1000ms, 4000ms}, choices),
                             .longest = one_of({500ms, 3000ms}, choices)};
  }
}

void add_copies(Mix& mix, Choices& choices) {
  Faults& faults = mix.faults;
  faults.copies = {.every = one_of({500ms, 2000ms}, choices),
                   .longest = one_of({500ms, 4000ms}, choices)};
}

void add_rot(Mix& mix, Choices& choices) {
  mix.faults.rots = {.every = choices.between(300ms, 3s, Stream::kRepair),
                     .longest = choices.below(2, Stream::kRepair) == 0 ? 20ms : 1000ms};
  if (choices.below(2, Stream::kRepair) == 0) {
    mix.faults.torn_commits = {.every = choices.between(1s, 5s, Stream::kRepair),
                               .longest = choices.below(2, Stream::kRepair) == 0 ? 100ms : 2500ms};
    mix.torn_commit_grace = choices.below(2, Stream::kRepair) == 0 ? 2s : 10s;
  }
}

void add_changes(Mix& mix, Choices& choices) {
  mix.spares = one_of({1, 2, 4}, choices);
  mix.faults.changes = {.every = one_of({100ms, 500ms, 2000ms}, choices),
                        .longest = one_of({100ms, 3000ms}, choices)};
}

void add_compression(Mix& mix, Choices& choices) {
  mix.compression_changes_every = one_of({30ms, 150ms, 600ms}, choices);
  mix.value_bytes_most = std::max(mix.value_bytes_most, one_of<std::size_t>({150, 400}, choices));
  mix.training_bytes = one_of({1, 100, 500}, choices);
  mix.compression_pause = one_of({1ms, 1ms, 20ms}, choices);
  mix.dictionary_grace = one_of({0ms, 0ms, 20ms, 1000ms}, choices);
  mix.background.job_most = one_of({1ms, 20ms, 200ms}, choices);
  // Slow commits let writes overtake the values that a job has compressed again.
  if (coin(choices)) mix.background.disk_most = std::max<Duration>(mix.background.disk_most, 10ms);
  // Each check of the digests renews the history.
  mix.digest_interval = one_of({200ms, 500ms, 2000ms}, choices);
}

Mix with_sound_clocks(Mix mix) {
  mix.raft.max_clock_drift_ppm = std::max(mix.raft.max_clock_drift_ppm, mix.background.drift_ppm);
  return mix;
}

void add_wrong_states(Mix& mix, Duration every, Choices& choices) {
  // With whole logs, a wrong state spreads to no other server.
  if (coin(choices)) {
    mix.raft.trailing_bytes = mix.raft.log_bytes = 1 << 30;
    mix.background.damaged_record_ppm = 0;
  }
  mix.old_versions_until = {};
  mix.damaged_states = true;
  mix.faults.damages = {.every = every, .longest = {}};
}

void make_brief(Mix& mix) {
  mix.brief = true;
  mix.upgrade_from.reset();
  mix.old_versions_until = mix.access_changes_every = mix.quota_changes_every = {};
  mix.clients = 2;
  mix.watchers = 0;
  mix.keys = 4;
  mix.value_bytes_most = 16;
  mix.think_most = 100ms;
  mix.work_per_step = Setup().work_per_step;
  mix.raft.election_timeout = 100ms;
  mix.raft.heartbeat_interval = 30ms;
}

}  // namespace anchor::sim
