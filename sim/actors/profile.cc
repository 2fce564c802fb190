#include "sim/actors/profile.h"

#include <algorithm>
#include <array>

#include "sim/actors/mix_parts.h"

namespace anchor::sim {
namespace {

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

// Elections, snapshots, changes of the members, restarts and repairs overlap.
Mix draw_brief(Choices& choices) {
  Mix mix = draw_cluster(choices);
  make_brief(mix);
  mix.nodes = one_of({2, 3, 3, 3, 3, 4, 5}, choices);
  mix.spares = one_of({1, 2}, choices);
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
  if (mix.nodes >= 4 && coin(choices)) faults.strandings.every = 1s;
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

// Leaders are cut off with requests that they cannot complete, while members change and disks are
// repaired.
Mix draw_stranded(Choices& choices) {
  Mix mix = draw_cluster(choices);
  make_brief(mix);
  mix.nodes = one_of({3, 5, 5}, choices);
  if (coin(choices) && coin(choices)) add_snapshots(mix, choices);
  mix.background.disk_most = one_of({400us, 2000us, 10'000us}, choices);
  mix.background.loss_ppm = one_of({0, 30'000, 100'000}, choices);
  mix.aimed_percent = 15;
  mix.faults.strandings.every = 700ms;
  if (choices.below(3, Stream::kMix) == 0) {
    mix.spares = 2;
    mix.faults.changes = {.every = 100ms, .longest = 100ms};
  } else {
    mix.faults.rots = {.every = 4s, .longest = 20ms};
  }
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
  mix.refusals = choices.below(3, Stream::kRefusals) != 0;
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

Mix draw_placement(Choices& choices) {
  Mix mix;
  mix.steady = mix.only_placement = true;
  mix.raft.ping_interval = 1s;
  mix.nodes = one_of({3, 3, 4, 5, 5, 5}, choices);
  mix.training_bytes = kNoTraining;
  mix.background.ordered_links = mix.background.counts_syncs = true;
  mix.background.delay_most = one_of({300us, 5000us}, choices);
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
    mix.faults.forced_starts = {.every = one_of({1s, 3s, 8s}, choices), .longest = {}};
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
    Profile{"stranded", "leaders are cut off with requests that they cannot complete",
            draw_stranded},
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
    Profile{"placement", "blocked paths, stalled disks and priorities, for which leaders hand over",
            draw_placement},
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
