#include "sim/world/disk_work.h"

#include <algorithm>
#include <utility>

#include "sim/world/violation.h"

namespace anchor::sim {

Duration DiskWork::latency(const Node& node, Stream stream) {
  const Background& background = state_.setup.background;
  const Duration most =
      std::max(state_.calms > 0 ? background.disk_least : background.disk_most, node.slow_disk);
  const Duration time = state_.choices.between(background.disk_least, most, stream, node.number);
  state_.disks_busy_until = std::max(state_.disks_busy_until, state_.now() + time);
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
  state_.in_process(node, latency(node, Stream::kDiskLatency), [this, &node] {
    node.persisted = node.disk->complete(
        [&](const raft::PersistBatch& batch) { state_.tell(&Witness::writing, node, batch); });
    begin_write(node);
    state_.wake_within_turn(node);
    state_.reached(node, CrashMoment::kAfterWrite);
  });
}

// The records are read as late as possible, so that a compaction may have removed them.
void DiskWork::read(Node& node, const raft::LogRead& read) {
  state_.in_process(node, latency(node, Stream::kLongLog),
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
  if (output.snapshot_save) {
    const bool failing = fails(state_.setup.background.failed_save_ppm, Stream::kFailedSaves, node);
    snapshots.begin_save(
        std::move(*output.snapshot_save),
        failing ? state_.choices.below(10, Stream::kFailedSaves, node.number) : UINT64_MAX);
    state_.count(FaultCounts::kSnapshotsSaved);
  }
  for (raft::SnapshotChunk& chunk : output.snapshot_chunks) {
    auto& part = std::get<raft::InstallSnapshot>(chunk.message.body);
    part.chunk = snapshots.read(part, chunk.max_bytes);
    transport_.send(node, {chunk.message});
  }
  for (const raft::InstallSnapshot& part : output.snapshot_parts) {
    if (part.offset == 0) node.snapshot_begun = state_.now();
    state_.give(node, SnapshotWritten{part.file, snapshots.receive(part)});
  }
  if (output.snapshots_kept) snapshots.prune(*output.snapshots_kept);
  go_on_with_snapshots(node);
}

void DiskWork::go_on_with_snapshots(Node& node) {
  if (node.snapshot_work || !node.disk->snapshots().busy()) return;
  node.snapshot_work = true;
  state_.in_process(node, latency(node, Stream::kSnapshotWork),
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
