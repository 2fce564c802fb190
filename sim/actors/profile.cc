#include "sim/actors/profile.h"

#include <algorithm>
#include <array>

namespace anchor::sim {
namespace {

bool coin(Choices& choices) {
  return choices.below(2, Stream::kMix) == 0;
}

template <typename T, std::size_t N>
T one_of(const T (&values)[N], Choices& choices) {
  return values[choices.below(N, Stream::kMix)];
}

std::uint64_t scaled(std::uint64_t least, std::uint64_t most, Choices& choices) {
  return choices.scaled(least, most, Stream::kMix);
}

// Returns a limit that simulations reach; one time in four the usual one, which they do not.
std::uint64_t limit(std::uint64_t usual, std::uint64_t least, std::uint64_t most,
                    Choices& choices) {
  return choices.below(4, Stream::kMix) == 0 ? usual : scaled(least, most, choices);
}

void add_access_control(Mix& mix, Choices& choices) {
  mix.access_changes_every = choices.between(100ms, 1s, Stream::kAccess);
}

// The cluster begins with the data of an earlier release.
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
  if (choices.below(5, Stream::kAccess) < 2) add_access_control(mix, choices);
  if (choices.below(6, Stream::kEtcd) == 0) add_upgrade(mix, choices);
  return mix;
}

// Small snapshots, so that there are many.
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

// While a snapshot is sent, clients write more than the log keeps after the next snapshot.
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

// Leaders are deposed with long logs that no other server shares. The others write little
// meanwhile, and compact their logs immediately.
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

// Dictionaries are trained, retired and dropped so quickly that writes in flight meet each change.
void add_compression(Mix& mix, Choices& choices) {
  mix.compression_changes_every = one_of({30ms, 150ms, 600ms}, choices);
  mix.value_bytes_most = std::max(mix.value_bytes_most, one_of<std::size_t>({150, 400}, choices));
  mix.training_bytes = one_of({1, 100, 500}, choices);
  mix.compression_pause = one_of({1ms, 1ms, 20ms}, choices);
  mix.dictionary_grace = one_of({0ms, 0ms, 20ms, 1000ms}, choices);
  mix.background.job_most = one_of({1ms, 20ms, 200ms}, choices);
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

// Damages the states of a minority, which snapshots may copy before the damage is detected.
Mix draw_damage(Choices& choices) {
  Mix mix = draw_cluster(choices);
  mix.nodes = one_of({3, 3, 5}, choices);
  add_snapshots(mix, choices);
  mix.digest_interval = one_of({300ms, 1000ms}, choices);
  if (coin(choices)) add_network_faults(mix, choices);
  if (coin(choices)) add_node_faults(mix, choices);
  if (coin(choices)) add_disk_faults(mix, choices);
  add_wrong_states(mix, one_of({1000ms, 4000ms}, choices), choices);
  return with_sound_clocks(mix);
}

Mix draw_clones(Choices& choices) {
  Mix mix = draw_cluster(choices);
  mix.nodes = one_of({3, 3, 5}, choices);
  if (coin(choices)) add_snapshots(mix, choices);
  mix.old_versions_until = {};  // an upgrade would restart a member beside its clone
  mix.faults.clones = {.every = one_of({500ms, 2000ms}, choices),
                       .longest = one_of({500ms, 4000ms}, choices)};
  return mix;
}

// A cluster is restored from a backup on one server, and the others join it.
Mix draw_restored(Choices& choices) {
  Mix mix = draw_cluster(choices);
  add_changes(mix, choices);
  mix.nodes = 1;
  mix.spares = 4;
  mix.restored_keys = mix.keys;
  if (coin(choices)) add_snapshots(mix, choices);
  if (coin(choices)) add_network_faults(mix, choices);
  if (coin(choices)) add_node_faults(mix, choices);
  return with_sound_clocks(mix);
}

// Leaders and members change all the time. With so few requests, a run costs little.
Mix draw_churn(Choices& choices) {
  Mix mix = draw_cluster(choices);
  mix.nodes = one_of({1, 2, 3, 3, 3, 5}, choices);
  mix.clients = 1 + choices.below(2, Stream::kMix);
  mix.watchers = 0;
  mix.think_most = 500ms;
  mix.access_changes_every = {};
  mix.raft.election_timeout = 150ms;
  mix.raft.heartbeat_interval = 35ms;
  mix.spares = one_of({1, 2}, choices);
  mix.faults.changes = {.every = 100ms, .longest = 100ms};
  if (coin(choices)) add_snapshots(mix, choices);
  add_network_faults(mix, choices);
  mix.faults.late_repeats = {};
  mix.faults.intercepts = {.every = one_of({20ms, 100ms}, choices), .longest = {}};
  mix.faults.partitions = {.every = one_of({200ms, 600ms}, choices), .longest = 600ms};
  mix.faults.crowd = one_of({0, 5, 40}, choices);
  if (mix.faults.crowd > 5) {
    // Deposed leaders have long logs, and the others compact what would contradict them.
    mix.faults.changes.every = 1000ms;
    mix.nodes = std::max<std::size_t>(3, mix.nodes);
    mix.raft.append_bytes = 1;
    if (coin(choices)) add_deposed_leaders(mix, choices);
  }
  if (coin(choices)) mix.faults.crashes = {.every = 1000ms, .longest = 500ms};
  return mix;
}

// Elections, snapshots, changes of the members, restarts and repairs overlap. With few requests and
// little data, a run costs a fraction of the others.
Mix draw_brief(Choices& choices) {
  Mix mix = draw_cluster(choices);
  mix.brief = true;
  mix.nodes = one_of({2, 3, 3, 3, 3, 4, 5}, choices);
  mix.spares = one_of({1, 2}, choices);
  mix.upgrade_from.reset();
  mix.old_versions_until = mix.access_changes_every = {};
  mix.clients = 2;
  mix.watchers = 0;
  mix.keys = 4;
  mix.value_bytes_most = 16;
  mix.think_most = 100ms;
  mix.work_per_step = Setup().work_per_step;
  mix.raft.election_timeout = 100ms;
  mix.raft.heartbeat_interval = 30ms;
  mix.snapshot_bytes = one_of({200, 600}, choices);
  mix.raft.trailing_bytes = 0;
  mix.raft.snapshot_chunk_bytes = one_of({200, 1000, 256 << 10}, choices);
  mix.raft.snapshot_bytes_per_second = one_of({50 << 10, 128 << 20}, choices);
  if (coin(choices)) mix.raft.log_bytes = 8 * mix.snapshot_bytes;
  mix.two_states_bytes = one_of<std::uint64_t>({UINT64_MAX, UINT64_MAX, 0}, choices);
  Background& background = mix.background;
  background.ordered_links = coin(choices);
  background.delay_most = one_of({300us, 2000us, 10'000us}, choices);
  background.disk_most = one_of({400us, 2000us, 10'000us}, choices);
  background.duplicate_ppm = one_of({0, 20'000}, choices);
  background.loss_ppm = one_of({0, 0, 20'000}, choices);
  background.damaged_record_ppm = one_of({0, 0, 50'000}, choices);
  background.failed_save_ppm = one_of({0, 0, 100'000}, choices);
  background.single_inputs = coin(choices) && coin(choices);
  mix.options_differ = choices.below(8, Stream::kMix) == 0;
  mix.aimed_percent = one_of({15, 30, 45}, choices);
  Faults& faults = mix.faults;
  faults.changes = {.every = one_of({50ms, 150ms}, choices), .longest = 100ms};
  faults.partitions = {.every = one_of({400ms, 1500ms}, choices), .longest = 400ms};
  faults.crowd = one_of({0, 0, 3}, choices);
  faults.crashes = {.every = one_of({500ms, 2000ms}, choices), .longest = 500ms};
  if (coin(choices)) faults.intercepts = {.every = 100ms, .longest = {}};
  if (coin(choices) && coin(choices)) faults.disk_shortages = {.every = 2s, .longest = 500ms};
  if (coin(choices) && coin(choices)) faults.slow_links = {.every = 1s, .longest = 1s};
  if (choices.below(8, Stream::kAim) == 0) {
    mix.nodes = std::max<std::size_t>(mix.nodes, 3);
    mix.digest_interval = 200ms;
    add_wrong_states(mix, 1s, choices);
    return mix;
  }
  if (choices.below(8, Stream::kAim) == 0) faults.copies = {.every = 500ms, .longest = 1s};
  if (coin(choices)) return mix;
  faults.rots = {.every = one_of({200ms, 1000ms}, choices), .longest = 20ms};
  if (coin(choices)) faults.torn_commits = {.every = 1s, .longest = 100ms};
  mix.torn_commit_grace = 2s;
  // Repairs are of most interest while the members stay.
  if (coin(choices)) faults.changes.every = 1s;
  return mix;
}

// Most requests come through etcd's API. Followers often lag, and lose the leader's answers.
Mix draw_etcd(Choices& choices) {
  Mix mix = draw_cluster(choices);
  mix.nodes = one_of({3, 3, 3, 3, 5, 1}, choices);
  mix.clients = 1;
  mix.watchers = 0;
  mix.keys = one_of({2, 8, 32}, choices);
  mix.think_most = 200ms;
  mix.etcd_calls_every = one_of({3ms, 10ms, 20ms}, choices);
  if (coin(choices) && coin(choices)) add_changes(mix, choices);
  if (coin(choices)) add_snapshots(mix, choices);
  if (coin(choices) || coin(choices)) add_network_faults(mix, choices);
  if (coin(choices)) add_node_faults(mix, choices);
  if (coin(choices) && coin(choices)) add_disk_faults(mix, choices);
  mix.faults.late_repeats = {};
  mix.faults.crowd = 0;
  return with_sound_clocks(mix);
}

Mix draw_greedy(Choices& choices) {
  Mix mix = draw_cluster(choices);
  mix.bursts_every = one_of({100ms, 400ms}, choices);
  mix.work_per_step = one_of({8, 40, 200}, choices);
  mix.unapplied_work = one_of({64, 200, 1000}, choices);
  mix.background.slice_most = 1ms;
  if (coin(choices) && coin(choices)) add_changes(mix, choices);
  if (coin(choices)) add_network_faults(mix, choices);
  if (coin(choices)) add_node_faults(mix, choices);
  if (coin(choices) && coin(choices)) add_disk_faults(mix, choices);
  mix.faults.late_repeats = {};
  return with_sound_clocks(mix);
}

// Default options, and links and disks that are slow but sound.
Mix draw_steady(Choices& choices) {
  Mix mix;
  mix.steady = true;
  mix.raft.ping_interval = 1s;
  mix.nodes = one_of({3, 3, 3, 5}, choices);
  mix.training_bytes = kNoTraining;
  mix.snapshot_bytes = 2 << 20;
  mix.raft.trailing_bytes = 0;
  Background& background = mix.background;
  background.ordered_links = background.counts_syncs = true;
  background.bandwidth = {one_of<std::uint64_t>({10, 20, 100, 1000}, choices) * 1'000'000};
  background.delay_most = one_of({200us, 200us, 20'000us, 75'000us, 150'000us}, choices);
  background.delay_least = background.delay_most * 9 / 10;
  const Duration sync = one_of({1ms, 1ms, 1ms, 20ms, 250ms, 1000ms}, choices);
  background.disk_least = sync / 2;
  background.disk_most = sync * 3 / 2;
  background.disk_bytes_per_second = one_of({0, 10 << 20, 200 << 20}, choices);
  return mix;
}

Mix draw_memory(Choices& choices) {
  Mix mix;
  mix.nodes = one_of({1, 1, 3}, choices);
  mix.memory_bytes = one_of({100'000, 200'000}, choices);
  mix.snapshot_bytes = one_of({30'000, 1'000'000}, choices);
  mix.digest_interval = one_of({2s, 300s}, choices);
  mix.training_bytes = 1000;
  mix.compression_pause = 1ms;
  return mix;
}

// Default limits, which allow the largest requests. Those are costly, so the run is short.
Mix draw_large(std::uint64_t snapshot_bytes, Choices& choices) {
  Mix mix;
  mix.brief = true;
  mix.nodes = one_of({1, 2, 2, 3}, choices);
  mix.clients = 2;
  mix.watchers = 2;
  mix.think_most = 200ms;
  mix.work_per_step = limit(64 << 10, 1000, 16'000, choices);
  mix.digest_interval = 2s;
  mix.training_bytes = kNoTraining;
  mix.snapshot_bytes = snapshot_bytes;
  mix.raft.trailing_bytes = 0;
  mix.faults.crashes = {.every = 4s, .longest = 1s};
  return mix;
}

// So many keys that the tree has three levels.
Mix draw_many_keys(Choices& choices) {
  Mix mix = draw_large(128 << 10, choices);
  mix.keys = scaled(1200, 4800, choices);
  return mix;
}

Mix draw_large_values(Choices& choices) {
  Mix mix = draw_large(4 << 20, choices);
  mix.keys = 4;
  mix.value_bytes_most = kv::kValueBytes;
  if (coin(choices)) mix.training_bytes = Setup().training_bytes;
  return mix;
}

// A run with few requests that begins with a takeover from etcd, or has forced starts, or both.
Mix draw_starts(Choices& choices) {
  Mix mix = draw_cluster(choices);
  mix.nodes = one_of({3, 3, 3, 5, 4, 2, 1}, choices);
  mix.clients = 2;
  mix.think_most = 200ms;
  mix.raft.election_timeout = 150ms;
  mix.raft.heartbeat_interval = 35ms;
  mix.taken_over = coin(choices);
  if (mix.taken_over) mix.restored_keys = mix.keys;
  if (!mix.taken_over || coin(choices)) {
    mix.faults.forced_starts = {.every = one_of({3s, 8s}, choices), .longest = {}};
    add_changes(mix, choices);
  }
  if (coin(choices)) add_snapshots(mix, choices);
  if (coin(choices)) add_network_faults(mix, choices);
  if (coin(choices)) add_node_faults(mix, choices);
  if (coin(choices) && coin(choices)) add_rot(mix, choices);
  mix.faults.late_repeats = {};
  mix.faults.crowd = 0;
  mix.old_versions_until = {};
  return with_sound_clocks(mix);
}

Mix draw_everything(Choices& choices) {
  if (choices.below(8, Stream::kConditions, 1) == 0) return draw_steady(choices);
  if (choices.below(12, Stream::kMix, 2) == 0) return draw_greedy(choices);
  if (choices.below(6, Stream::kMix, 1) == 0) return draw_etcd(choices);
  const std::uint64_t special = choices.below(16, Stream::kMix);
  if (special >= 12) return draw_churn(choices);
  if (special == 0) return draw_damage(choices);
  if (special == 1) return draw_clones(choices);
  if (special == 2) return draw_restored(choices);
  Mix mix = draw_cluster(choices);
  if (coin(choices)) add_changes(mix, choices);
  const std::uint64_t kind = choices.below(16, Stream::kMix);
  if (kind == 0) {
    add_slow_snapshots(mix, choices);
  } else if (kind != 1 && coin(choices)) {
    add_snapshots(mix, choices);
  }
  add_network_faults(mix, choices);
  if (kind == 1) add_deposed_leaders(mix, choices);
  add_node_faults(mix, choices);
  add_disk_faults(mix, choices);
  if (coin(choices) && coin(choices)) add_copies(mix, choices);
  if (choices.below(3, Stream::kRepair) == 0) add_rot(mix, choices);
  if (choices.below(2, Stream::kAim) == 0) mix.aimed_percent = 25;
  return with_sound_clocks(mix);
}

Mix draw_default(Choices& choices) {
  Mix mix = draw_everything(choices);
  if (!mix.steady && !mix.damaged_states && choices.below(5, Stream::kCompression) == 0)
    add_compression(mix, choices);
  return mix;
}

Mix draw_compression(Choices& choices) {
  Mix mix = draw_cluster(choices);
  mix.think_most = one_of({20ms, 50ms}, choices);
  mix.reads = 35;
  if (coin(choices) && coin(choices)) add_changes(mix, choices);
  if (coin(choices) || coin(choices)) add_snapshots(mix, choices);
  if (coin(choices) || coin(choices)) add_network_faults(mix, choices);
  if (coin(choices) || coin(choices)) add_node_faults(mix, choices);
  if (coin(choices) && coin(choices)) add_disk_faults(mix, choices);
  mix.faults.late_repeats = {};
  if (choices.below(4, Stream::kRepair) == 0) add_rot(mix, choices);
  add_compression(mix, choices);
  return with_sound_clocks(mix);
}

Mix draw_repair(Choices& choices) {
  Mix mix = draw_cluster(choices);
  mix.nodes = one_of({3, 3, 3, 5}, choices);
  if (coin(choices) && coin(choices)) add_changes(mix, choices);
  if (coin(choices)) add_snapshots(mix, choices);
  if (coin(choices)) add_network_faults(mix, choices);
  if (coin(choices)) add_node_faults(mix, choices);
  if (coin(choices)) add_disk_faults(mix, choices);
  add_rot(mix, choices);
  if (choices.below(3, Stream::kCompression) == 0) add_compression(mix, choices);
  return with_sound_clocks(mix);
}

Mix draw_copies(Choices& choices) {
  Mix mix = draw_cluster(choices);
  if (coin(choices)) add_changes(mix, choices);
  if (coin(choices)) add_snapshots(mix, choices);
  if (coin(choices)) add_network_faults(mix, choices);
  if (coin(choices)) add_node_faults(mix, choices);
  add_copies(mix, choices);
  return with_sound_clocks(mix);
}

Mix draw_calm(Choices& choices) {
  return draw_cluster(choices);
}

Mix draw_network(Choices& choices) {
  Mix mix = draw_cluster(choices);
  add_network_faults(mix, choices);
  return mix;
}

Mix draw_crash(Choices& choices) {
  Mix mix = draw_cluster(choices);
  add_node_faults(mix, choices);
  add_disk_faults(mix, choices);
  return with_sound_clocks(mix);
}

Mix draw_snapshots(Choices& choices) {
  Mix mix = draw_cluster(choices);
  add_snapshots(mix, choices);
  if (coin(choices)) add_network_faults(mix, choices);
  if (coin(choices)) add_node_faults(mix, choices);
  if (coin(choices)) add_disk_faults(mix, choices);
  return with_sound_clocks(mix);
}

Mix draw_members(Choices& choices) {
  Mix mix = draw_cluster(choices);
  add_changes(mix, choices);
  if (coin(choices)) add_snapshots(mix, choices);
  if (coin(choices)) add_network_faults(mix, choices);
  if (coin(choices)) add_node_faults(mix, choices);
  return with_sound_clocks(mix);
}

Mix draw_access(Choices& choices) {
  Mix mix = coin(choices) ? draw_members(choices) : draw_snapshots(choices);
  add_access_control(mix, choices);
  return mix;
}

// Faults that a lease must outlive, with clocks that differ by the maximum drift.
Mix draw_leases(Choices& choices) {
  Mix mix = draw_cluster(choices);
  mix.nodes = one_of({3, 3, 5}, choices);
  // Enough clients that some still read from an isolated leader after others have waited there.
  mix.clients = 32;
  mix.keys = one_of({1, 2}, choices);
  mix.think_most = 20ms;
  mix.reads = 90;
  mix.lease_reads = 95;
  mix.background.drift_ppm = one_of({10'000, 50'000, 200'000}, choices);
  mix.background.drift_at_bound = true;
  mix.faults.partitions = {.every = one_of({300ms, 1000ms}, choices), .longest = 1500ms};
  if (coin(choices)) mix.faults.crashes = {.every = 1000ms, .longest = 50ms};
  if (coin(choices)) mix.faults.pauses = {.every = 1000ms, .longest = 1000ms};
  // Servers with slow clocks lose elections. Without transfers, leaders would always have fast
  // clocks.
  add_changes(mix, choices);
  if (coin(choices)) mix.background.delay_most = one_of({1ms, 10ms}, choices);
  if (coin(choices)) mix.background.duplicate_ppm = 50'000;
  if (coin(choices)) {
    mix.background.straggler_ppm = 20'000;
    mix.background.straggler_most = one_of({100ms, 1000ms}, choices);
  }
  mix.options_differ = coin(choices);
  return with_sound_clocks(mix);
}

// As draw_leases(), with clocks far beyond the bound in the options. Lease reads must break here;
// otherwise the profile "leases" shows nothing.
Mix draw_skew(Choices& choices) {
  Mix mix = draw_leases(choices);
  mix.background.drift_ppm = 400'000;
  mix.raft.max_clock_drift_ppm = 10'000;
  mix.trusts_any_clock = true;
  return mix;
}

// For read_from_deposed_leaders().
Mix draw_skew_harm(Choices& /*choices*/) {
  Mix mix;
  mix.background.drift_ppm = 400'000;
  mix.background.drift_at_bound = true;
  mix.waits_for_harm = true;
  return mix;
}

constexpr std::array kProfiles = {
    Profile{"default", "all kinds of faults; the seed turns each on or off", draw_default},
    Profile{"calm", "no faults before the check of the recovery", draw_calm},
    Profile{"network", "loss, delay, duplication, reordering, corruption, partitions, resets",
            draw_network},
    Profile{"crash", "crashes, pauses, clocks that drift and jump, slow disks", draw_crash},
    Profile{"snapshots", "early log compaction, and snapshots sent to servers that lack entries",
            draw_snapshots},
    Profile{"members", "servers join, leave, are replaced and transfer leadership", draw_members},
    Profile{"churn", "leaders and members change all the time, with few requests", draw_churn},
    Profile{"brief", "short runs with little data, and faults aimed at elections and snapshots",
            draw_brief},
    Profile{"restored", "a cluster that is restored from a backup, and then grows", draw_restored},
    Profile{"starts", "takeovers from etcd, and starts with --force-new-cluster", draw_starts},
    Profile{"leases", "lease reads while leaders are deposed, with the maximum clock drift",
            draw_leases},
    Profile{"access", "users, credentials and permissions are revoked while clients use them",
            draw_access},
    Profile{"copies", "processes that start with an older copy of a member's disk", draw_copies},
    Profile{"clones", "processes that start with a copy of a member's disk beside that member",
            draw_clones},
    Profile{"damage", "servers with wrong data: detected, not served to clients, and corrected",
            draw_damage},
    Profile{"repair", "damaged records, snapshots and files, which servers must repair",
            draw_repair},
    Profile{"etcd", "locks, elections, watches and members without names, through etcd's API",
            draw_etcd},
    Profile{"greedy", "bursts of costly requests, from clients that often leave", draw_greedy},
    Profile{"compression", "compressed values, and dictionaries that change all the time",
            draw_compression},
    Profile{"memory", "data that fills half of the memory, while its compression changes",
            draw_memory},
    Profile{"keys", "thousands of keys, in long ranges, transactions and leases", draw_many_keys},
    Profile{"values", "keys, values and results up to their limits", draw_large_values},
    Profile{"steady", "slow links, disks and processors, with default options and large values",
            draw_steady},
    Profile{"skew",
            "more clock drift than allowed: lease reads break, and the checks must detect it",
            draw_skew, false},
    Profile{"skew-harm", "the same drift with one key, until a client reads an overwritten value",
            draw_skew_harm, false},
};

}  // namespace

std::string key_name(std::uint64_t number) {
  if (number % 4 == 0 && number > 0) {
    const std::string folder = number % 16 == 0 ? "k2/" : "k1/";
    return folder + (number % 8 == 0 ? "sub/" : "") + std::to_string(number);
  }
  if (number % 12 == 9) return "k2" + std::string(130, '-') + std::to_string(number);
  return (number % 4 == 3 ? "k1-shared-" : "k") + std::to_string(number) +
         (number % 16 == 6 ? "\xff" : "");
}

std::span<const Profile> profiles() {
  return kProfiles;
}

std::vector<const Profile*> sound_profiles() {
  std::vector<const Profile*> sound;
  for (const Profile& profile : kProfiles) {
    if (profile.is_sound) sound.push_back(&profile);
  }
  return sound;
}

const Profile* find_profile(std::string_view name) {
  const auto found = std::ranges::find(kProfiles, name, &Profile::name);
  return found == kProfiles.end() ? nullptr : &*found;
}

}  // namespace anchor::sim
