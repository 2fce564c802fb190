#include "sim/world/disk_work.h"

#include <algorithm>
#include <utility>

#include "core/replica/upkeep/needed_snapshot.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

constexpr Duration kBetweenLooksAtFiles = 200ms;

// Returns whether writes wait, as in io::FileKeeper.
bool waits_for_files(Node& node) {
  if (node.disk->files() != Disk::Files::kWritable)
    return node.disk->files() == Disk::Files::kUnwritable;
  const auto needed = needed_snapshot(*node.replica);
  if (needed && node.disk->snapshots().lacks(*needed)) return true;
  check(!node.disk->damage() || !node.replica->serves(), "durable-without-files", node.id.name());
  return false;
}

}  // namespace

Duration DiskWork::latency(Node& node, Stream stream, DiskEffort effort) {
  const Background& background = state_.setup.background;
  Duration least = background.disk_least;
  Duration most = state_.calms > 0 ? least : background.disk_most;
  if (node.sync) {
    least = *node.sync / 2;
    most = *node.sync + least;
  }
  most = std::max(most, node.slow_disk);
  if (!background.counts_syncs && !node.sync) effort.syncs = 1;
  Duration time = effort.syncs == 0 ? Background().disk_least : Duration();
  for (; effort.syncs > 0; --effort.syncs)
    time += state_.choices.between(least, most, stream, node.number);
  if (const std::uint64_t rate = background.disk_bytes_per_second; rate != 0 && state_.calms == 0)
    time += Duration(static_cast<Duration::rep>(effort.bytes * 1'000'000 / rate));
  state_.disks_busy_until = std::max(state_.disks_busy_until, state_.now() + time);
  if (node.sync || node.slow_disk != Duration())
    node.slowed_until = std::max(node.slowed_until, state_.now() + time);
  return time;
}

bool DiskWork::fails(std::uint32_t ppm, Stream stream, const Node& node) {
  return state_.calms == 0 && state_.choices.chance(ppm, stream, node.number);
}

void DiskWork::write(Node& node, raft::PersistBatch batch) {
  node.disk->submit(std::move(batch));
  begin_write(node);
}

void DiskWork::begin_write(Node& node) {
  if (!node.disk->idle_with_work()) return;
  node.disk->begin();
  const Background& background = state_.setup.background;
  const Duration sync = node.sync.value_or((background.disk_least + background.disk_most) / 2);
  state_.in_process(node, latency(node, Stream::kDiskLatency, node.disk->effort(sync > 50ms)),
                    [this, &node] { finish_write(node); });
}

void DiskWork::finish_write(Node& node) {
  if (waits_for_files(node)) {
    state_.disks_busy_until =
        std::max(state_.disks_busy_until, state_.now() + kBetweenLooksAtFiles);
    return state_.in_process(node, kBetweenLooksAtFiles, [this, &node] { finish_write(node); });
  }
  node.persisted = node.disk->complete(
      [&](const raft::PersistBatch& batch) { state_.tell(&Witness::writing, node, batch); });
  begin_write(node);
  state_.wake_within_turn(node);
  state_.reached(node, CrashMoment::kAfterWrite);
}

void DiskWork::vanish(Node& node, const Vanish& vanish) {
  state_.count(FaultCounts::kVanishings);
  state_.note(node, "has files vanish");
  node.disk->vanish(vanish.what);
  write_again_later(node, state_.now() + vanish.lasts.value_or(Duration()), 0);
}

// `idle_looks` counts the looks in a row at which the server could have been saving a snapshot.
void DiskWork::write_again_later(Node& node, Instant writable, int idle_looks) {
  constexpr int kMostIdleLooks = 5;
  if (idle_looks > kMostIdleLooks)
    violated(ExitCode::kLiveness, "writes-files-again", node.id.name() + " saves no new snapshot");
  state_.in_process(
      node, kBetweenLooksAtFiles, [this, &node, writable, idle_looks, calms = state_.calms] {
        const Instant from = state_.calms == calms ? writable : Instant();
        if (node.paused || state_.now() < from) return write_again_later(node, from, 0);
        Disk& disk = *node.disk;
        if (disk.files() == Disk::Files::kUnwritable) disk.write_log_again();
        if (!disk.damage() && !waits_for_files(node)) {
          disk.files_are_back();
          return state_.note(node, "has written its files again");
        }
        const Replica& replica = *node.replica;
        const raft::LogPosition newest = replica.raft().state().snapshots.newest().position;
        if (const auto damage = replace_snapshot(replica, newest)) state_.give(node, *damage);
        const bool idle = replica.serves() && !replica.saves_snapshot();
        write_again_later(node, from, idle ? idle_looks + 1 : 0);
      });
}

// The records are read as late as possible, so that a compaction may have removed them.
void DiskWork::read(Node& node, const raft::LogRead& read) {
  const raft::Log& log = node.replica->raft().log();
  const raft::Index base = log.base().index;
  const std::uint64_t bytes =
      log.bytes_between(std::max(read.first.previous(), base), std::max(read.last, base));
  state_.in_process(node, latency(node, Stream::kLongLog, {.bytes = bytes}),
                    [this, &node, read] { finish_read(node, read); });
}

void DiskWork::finish_read(Node& node, const raft::LogRead& read) {
  EntriesRead result{read, node.disk->read_entries(read.first, read.last)};
  const raft::Index missing = read.first + result.entries.size();
  check(missing > read.last || missing <= node.replica->raft().log().base().index ||
            node.disk->image().term_at(missing),
        "reads-what-is-stored", node.id.name());
  if (!result.entries.empty() &&
      fails(state_.setup.background.damaged_record_ppm, Stream::kLongLog, node)) {
    result.entries.resize(
        state_.choices.below(result.entries.size(), Stream::kLongLog, node.number));
    state_.count(FaultCounts::kDamagedRecords);
  }
  state_.count(FaultCounts::kEntriesRead, result.entries.size());
  state_.give(node, std::move(result));
}

void DiskWork::work_on_snapshots(Node& node, Output& output) {
  SnapshotDisk& snapshots = node.disk->snapshots();
  const bool unwritable = node.disk->files() == Disk::Files::kUnwritable;
  if (output.snapshot_save) {
    const bool failing = fails(state_.setup.background.failed_save_ppm, Stream::kFailedSaves, node);
    const std::uint64_t operations =
        failing ? state_.choices.below(10, Stream::kFailedSaves, node.number) : UINT64_MAX;
    snapshots.begin_save(std::move(*output.snapshot_save), unwritable ? 0 : operations);
    state_.count(FaultCounts::kSnapshotsSaved);
  }
  for (raft::SnapshotChunk& chunk : output.snapshot_chunks) {
    auto& part = std::get<raft::InstallSnapshot>(chunk.message.body);
    std::optional<Bytes> bytes = snapshots.read(part, chunk.max_bytes);
    if (!bytes) continue;
    part.chunk = *std::move(bytes);
    transport_.send(node, {chunk.message});
  }
  for (const raft::InstallSnapshot& part : output.snapshot_parts) {
    if (part.offset == 0) node.snapshot_begun = state_.now();
    state_.give(node,
                SnapshotWritten{part.file, unwritable ? 0 : snapshots.receive(part), part.offset});
  }
  if (output.snapshots_kept) snapshots.prune(*output.snapshots_kept);
  go_on_with_snapshots(node);
}

void DiskWork::go_on_with_snapshots(Node& node) {
  if (node.snapshot_work || !node.disk->snapshots().busy()) return;
  node.snapshot_work = true;
  // An operation's effort is known only afterwards, so the next one waits for it.
  const DiskEffort effort = node.disk->snapshots().take_effort();
  state_.in_process(node, latency(node, Stream::kSnapshotWork, effort),
                    [this, &node] { step_snapshots(node); });
}

void DiskWork::step_snapshots(Node& node) {
  node.snapshot_work = false;
  for (SnapshotDisk::Done& done : node.disk->step_snapshots()) {
    if (auto* saved = std::get_if<SnapshotSaved>(&done)) {
      state_.give(node, *saved);
    } else if (std::holds_alternative<SnapshotDisk::NotSaved>(done)) {
      state_.count(FaultCounts::kSavesFailed);
      state_.in_process(node, state_.choices.between(0ms, 300ms, Stream::kFailedSaves, node.number),
                        [this, &node] { state_.give(node, SnapshotRetry{}); });
    } else if (auto* received = std::get_if<SnapshotReceived>(&done)) {
      state_.count(FaultCounts::kSnapshotsReceived);
      state_.give(node, std::move(*received));
    } else {
      state_.give(node, SnapshotWritten{std::get<SnapshotDisk::Damaged>(done).file, 0});
    }
  }
  go_on_with_snapshots(node);
  state_.reached(node, CrashMoment::kAfterFileOperation);
}

}  // namespace anchor::sim
